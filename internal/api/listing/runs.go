package listing

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RunState is a state that a list of runs can be limited to.
type RunState struct {
	wording.Status
	// Key names it in a page's address, and Flag on the command line.
	Key, Flag string
	stored    trigger.State
}

// RunStates has all of them, in the order of the web UI's tabs.
var RunStates = []RunState{
	{wording.Running, "running", "running", trigger.StateRunning},
	{wording.NeedsInput, "asks", "needs_input", trigger.StateRunning},
	{wording.Queued, "queued", "queued", trigger.StatePending},
	{wording.Waiting, "waiting", "waiting", trigger.StateWaiting},
	{wording.Held, "held", "held", trigger.StateHeld},
	{wording.Unconfirmed, "unclear", "unconfirmed", trigger.StateReconcile},
	{wording.Failed, "failed", "failed", trigger.StateFailed},
	{wording.Done, "done", "done", trigger.StateDone},
}

// RunStateNamed finds a state by any of its names, including that of the API. It returns the zero value for others.
func RunStateNamed(name string) RunState {
	for _, s := range RunStates {
		if slices.Contains([]string{s.Key, s.Flag, string(s.stored)}, name) {
			return s
		}
	}
	return RunState{}
}

// Limits of a list of runs.
const (
	// runsShown is how many rows fill a page that has no limit.
	runsShown = 25
	// pageRows is the size of one request, and spareReads how many more are made for the rows that are left out.
	pageRows   = 50
	spareReads = 20
	// emptyReads is how many are made while there is no row to show, as behind the timers of all cards.
	emptyReads = 200
	// titleCards is how many cards with a title are read one by one. A more common one is searched in the rows.
	titleCards = 20
)

// RunFilter selects runs. An empty field accepts all.
type RunFilter struct {
	Tenant, Bot string
	State       RunState
	// Trigger selects a trigger's launches and actions.
	Trigger string
	// Card is a card's name, or a part of its title.
	Card string
	// Since is a duration, such as 24h.
	Since string
	// All adds timers, actions and write-backs.
	All bool
	// ForMember adds the actions of triggers, and leaves out the feed and alerts.
	ForMember bool
	After     string
	Limit     int
}

// Runs is a page of runs: those in progress, however old they are, and then the newest.
type Runs struct {
	Rows []api.Effect
	Next string
}

// runReader collects a page of runs.
type runReader struct {
	RunFilter
	Runs
	api    *client.Client
	listed map[string]bool
	// title is what the rows' titles or display names must contain, under tracker.Fold.
	title string
}

// ReadRuns returns the runs that a filter selects.
func ReadRuns(ctx context.Context, c *client.Client, f *RunFilter) (Runs, error) {
	r := &runReader{RunFilter: *f, api: c, listed: make(map[string]bool)}
	cards, err := r.cards(ctx)
	for _, card := range cards {
		if err == nil && r.State.Key == "" && r.After == "" {
			err = r.read(ctx, card, trigger.StateRunning)
		}
		if err == nil {
			err = r.read(ctx, card, r.State.stored)
		}
	}
	if len(cards) > 1 { // each has its latest runs, and no cursor covers all
		r.Next = ""
	}
	return r.Runs, err
}

// cards returns the ids of the cards whose runs are read. One empty id stands for all cards.
func (r *runReader) cards(ctx context.Context) ([]string, error) {
	if r.Card == "" {
		return []string{""}, nil
	}
	if _, _, isName := tracker.ParseCard(r.Card); isName {
		var rows api.Page[api.Effect]
		_, err := r.api.Get(ctx, client.Path("tenants", r.Tenant, "effects"), url.Values{"card": {r.Card}, "limit": {"1"}}, &rows)
		rejected, _ := errors.AsType[*client.Error](err)
		mayBeTitle := rejected != nil && rejected.Status == http.StatusNotFound && strings.LastIndex(r.Card, "#") <= 0 // an application may call a card #12
		if len(rows.Items) > 0 || (err != nil && !mayBeTitle) {
			return []string{r.Card}, err
		}
	}
	var ids []string
	query := url.Values{"text": {r.Card}, "limit": {strconv.Itoa(titleCards + 1)}}
	for range spareReads {
		var page api.Page[api.ListedCard]
		if _, err := r.api.Get(ctx, client.Path("tenants", r.Tenant, "cards"), query, &page); err != nil {
			return nil, err
		}
		for i := range page.Items {
			ids = append(ids, page.Items[i].ID)
		}
		if len(ids) > titleCards {
			break
		}
		if page.Next == "" {
			return r.withFormerCards(ctx, ids)
		}
		query.Set("after", page.Next)
	}
	r.title = tracker.Fold(r.Card)
	return []string{""}, nil
}

// withFormerCards adds the cards that the newest rows call by the text, because a card may be deleted, archived by
// its application, or renamed. If the search ends before the oldest row and without a card, Next continues it.
func (r *runReader) withFormerCards(ctx context.Context, ids []string) (_ []string, err error) {
	ids, r.Next, err = r.searchRows(ctx, ids, "")
	if err == nil && len(ids) == 0 && r.After != "" {
		ids, r.Next, err = r.searchRows(ctx, nil, r.After)
	}
	if len(ids) > titleCards {
		r.title = tracker.Fold(r.Card)
		return []string{""}, err
	}
	return ids, err
}

// searchRows adds the cards that the rows after a cursor call by the text. It returns the cursor of the remaining rows.
func (r *runReader) searchRows(ctx context.Context, ids []string, after string) (_ []string, next string, _ error) {
	text := tracker.Fold(r.Card)
	query := url.Values{"bot": {r.Bot}, "subscription": {r.Trigger}, "newer_than": {r.Since}, "title": {r.Card}, "limit": {strconv.Itoa(pageRows)}}
	found := false // a card that matches may have no run
	for read := 0; read < spareReads || (!found && read < emptyReads); {
		var page api.Page[api.Effect]
		query.Set("after", after)
		_, err := r.api.Get(ctx, client.Path("tenants", r.Tenant, "effects"), query, &page)
		if err != nil {
			return nil, "", err
		}
		for i := range page.Items {
			e := &page.Items[i]
			if !isCalled(e, text) {
				continue
			}
			found = true
			if !slices.Contains(ids, e.CardID) {
				ids = append(ids, e.CardID)
			}
		}
		if after = page.Next; after == "" || len(ids) > titleCards {
			break
		}
		if len(page.Items) < pageRows {
			read += api.TitleRows / pageRows
		} else {
			read++
		}
	}
	return ids, after, nil
}

// isCalled reports whether the title or the display name of a row's card contains a folded text.
func isCalled(e *api.Effect, text string) bool {
	return api.HasTitle(e.Title, e.DisplayName, text)
}

// read adds a card's rows in a state, or in any if that is "".
func (r *runReader) read(ctx context.Context, card string, state trigger.State) error {
	query := url.Values{"bot": {r.Bot}, "subscription": {r.Trigger}, "card": {card}, "newer_than": {r.Since}, "state": {string(state)}}
	enough := cmp.Or(r.Limit, len(r.Rows)+runsShown)
	r.Next = r.After
	for read := 0; len(r.Rows) < enough && read < r.readsMax(); read++ {
		size := pageRows
		if r.Limit > 0 {
			size = min(size, r.Limit-len(r.Rows))
		}
		query.Set("limit", strconv.Itoa(size))
		query.Set("after", r.Next)
		page, err := r.readPage(ctx, query)
		if err != nil {
			return err
		}
		for i := range page.Items {
			if e := &page.Items[i]; r.shows(e) {
				r.listed[e.ID] = true
				r.Rows = append(r.Rows, *e)
			}
		}
		if r.Next = page.Next; r.Next == "" {
			break
		}
	}
	return nil
}

// readPage sends one request. It asks for the changes of actions if the list shows finished ones.
func (r *runReader) readPage(ctx context.Context, query url.Values) (page api.Page[api.Effect], _ error) {
	if r.All || r.listsActions() {
		query.Set("changes", "true")
	}
	_, err := r.api.Get(ctx, client.Path("tenants", r.Tenant, "effects"), query, &page)
	return page, err
}

// readsMax returns how many requests read may send.
func (r *runReader) readsMax() int {
	reads := r.Limit/pageRows + spareReads
	if len(r.Rows) == 0 {
		return max(reads, emptyReads)
	}
	return reads
}

func (r *runReader) listsActions() bool { return r.Trigger != "" || r.ForMember }

func (r *runReader) shows(e *api.Effect) bool {
	switch {
	case r.listed[e.ID], r.ForMember && IsForApplication(e), !isCalled(e, r.title):
		return false
	case r.State.stored == trigger.StateRunning:
		asks := e.Row().Question() != ""
		return asks == (r.State.Status == wording.NeedsInput)
	case r.State.stored == trigger.StateWaiting, r.All:
		return true
	case r.listsActions() && e.Job() == trigger.JobDo:
		return !wording.Background(e.Job(), e.State, e.Reason)
	}
	return IsWork(e)
}

// IsWork reports whether lists of runs show a row unasked: it is no background work and no finished action.
func IsWork(e *api.Effect) bool {
	finishedAction := e.Job().IsAction() && e.State.Over()
	return !finishedAction && !wording.Background(e.Job(), e.State, e.Reason)
}

// IsForApplication reports whether a launch carries results or problems to the application. Members' pages leave it out.
func IsForApplication(e *api.Effect) bool { return e.Feed || trigger.IsProblemEvent(e.EventKind) }
