package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Limits of the reads for an Inbox, besides countRows. Every page of the web UI reads one.
const (
	// inboxDone is how many finished rows are searched for pull requests that no connection follows.
	inboxDone = 300
	// inboxPulls is how many cards with open pull requests are searched.
	inboxPulls = 1000
	// inboxCardRows is how many rows are read of the cards that have a hold or a pull request.
	inboxCardRows = 2000
	// inboxTexts is how many items get their texts.
	inboxTexts = 300
)

// InboxKind says what a person can do about an InboxItem.
type InboxKind string

// The kinds of items, in the order of an Inbox.
const (
	InboxQuestion InboxKind = "question"
	// InboxHold is a launch that waits for a person's approval.
	InboxHold   InboxKind = "hold"
	InboxReview InboxKind = "review"
	// InboxTrouble is any other effect with a cause: one that failed, is unconfirmed, or is held by its trigger.
	InboxTrouble  InboxKind = "trouble"
	InboxStranded InboxKind = "stranded"
	// InboxAbsent is a run whose unattended runner has stopped reporting, and InboxDeferred a launch that one has deferred.
	InboxAbsent   InboxKind = "absent"
	InboxDeferred InboxKind = "deferred"
)

var inboxKinds = []InboxKind{InboxQuestion, InboxHold, InboxAbsent, InboxDeferred, InboxReview, InboxTrouble, InboxStranded}

// InboxItem is one thing that waits for a person.
type InboxItem struct {
	ID      string         `json:"id" doc:"stays the same while the item waits; another question of the same run has another id"`
	Kind    InboxKind      `json:"kind" enum:"question,hold,review,trouble,stranded,absent,deferred"`
	At      time.Time      `json:"at,omitempty,omitzero" doc:"since when it waits"`
	Launch  string         `json:"launch,omitempty" doc:"the effect's id"`
	State   trigger.State  `json:"state,omitempty"`
	Reason  trigger.Reason `json:"reason,omitempty"`
	Cause   string         `json:"cause,omitempty" doc:"as in get-causes"`
	Bot     string         `json:"bot,omitempty"`
	Trigger string         `json:"trigger,omitempty"`
	CardID  string         `json:"card_id,omitempty"`
	Card    string         `json:"card,omitempty"`
	Title   string         `json:"title,omitempty"`
	Summary string         `json:"summary,omitempty" doc:"the question or the error, on one line"`
	People  []string       `json:"people,omitempty" doc:"the person who caused the launch and, with texts, the card's assignees"`
	URL     string         `json:"url,omitempty" doc:"a page about the run"`
	Pull    *PullStatus    `json:"pull_request,omitempty" doc:"its title, checks and verdicts come only with texts"`

	Permission  bool   `json:"permission,omitempty" doc:"the question was asked with confirm, as a request for permission is"`
	Unchanged   bool   `json:"unchanged,omitempty" doc:"with texts: the run has exited without a change"`
	AnswerAtURL bool   `json:"answer_at_url,omitempty" doc:"the question is answered on that page"`
	Question    string `json:"question,omitempty" doc:"with texts: the whole question, as Markdown"`
	Body        string `json:"body,omitempty" doc:"with texts: the description that the release of an outsider's hold approves, with the title"`
	Comment     string `json:"comment,omitempty" doc:"with texts: the comment that fired a held launch"`
	CardRev     int64  `json:"card_rev,omitempty" doc:"with texts: the revision of that title and description, for the release"`
}

// Inbox has what waits for a person in a tenant, by kind, and within a kind the oldest first.
type Inbox struct {
	Items   []InboxItem `json:"items"`
	AtLeast bool        `json:"at_least,omitempty" doc:"there may be more: only the latest 100 effects of each state are searched, or 1000 with texts"`
	// Problems is set by Health.AddProblems.
	Problems []trigger.ProblemReport `json:"problems,omitempty" doc:"the problems that have no item, such as a bot that is down or a broken connection"`
}

// inboxReader collects an Inbox.
type inboxReader struct {
	Inbox
	store    trigger.Store
	tenantID string
	texts    bool
}

// ReadInbox returns a tenant's inbox. With texts, it also reads what a person needs to decide, which costs more.
func ReadInbox(ctx context.Context, store trigger.Store, tenantID string, texts bool) (*Inbox, error) {
	r := &inboxReader{Inbox: Inbox{Items: []InboxItem{}}, store: store, tenantID: tenantID, texts: texts}
	err := errors.Join(r.addWaiting(ctx), r.addReviews(ctx), r.addStranded(ctx))
	slices.SortFunc(r.Items, func(a, b InboxItem) int {
		return cmp.Or(slices.Index(inboxKinds, a.Kind)-slices.Index(inboxKinds, b.Kind), a.At.Compare(b.At), cmp.Compare(a.ID, b.ID))
	})
	if err == nil && texts {
		err = r.addTexts(ctx, r.Items[:min(len(r.Items), inboxTexts)])
	}
	if err != nil {
		return nil, fmt.Errorf("read the inbox of %s: %w", tenantID, err)
	}
	return &r.Inbox, nil
}

func newInboxItem(kind InboxKind, row *trigger.Effect) InboxItem {
	item := InboxItem{
		Kind: kind, At: waitsSince(row), Launch: row.ID, State: row.State, Reason: row.Reason, Bot: tracker.NameOf(row.BotID),
		Trigger: tracker.NameOf(row.SubscriptionID), CardID: row.CardID, Card: row.Event.Card, Title: row.Title(),
		URL: row.LatestRun().URL, AnswerAtURL: row.LatestRun().AnswerAtURL,
	}
	item.ID = fmt.Sprintf("%s %s %d %s", kind, row.ID, row.Generation, row.Reason)
	if row.Person != "" {
		item.People = []string{row.Person}
	}
	return item
}

// addWaiting adds the rows that have a cause, or are stalled.
func (r *inboxReader) addWaiting(ctx context.Context) error {
	for _, state := range slices.Concat(waitingStates, []trigger.State{trigger.StatePending}) {
		limit := countRows
		if r.texts {
			limit = causeRows
		}
		rows, err := newestIn(ctx, r.store, r.tenantID, state, limit, trigger.ViewSummary)
		if err != nil {
			return err
		}
		r.addStalled(rows)
		if state == trigger.StatePending {
			continue
		}
		r.AtLeast = r.AtLeast || len(rows) == limit
		if rows, err = r.withoutReplaced(ctx, rows); err != nil {
			return err
		}
		for i := range rows {
			row := &rows[i]
			cause, ok := causeOf(row)
			if !ok {
				continue
			}
			item := newInboxItem(InboxTrouble, row)
			switch {
			case state == trigger.StateRunning:
				item = newInboxItem(InboxQuestion, row)
				item.Permission = row.Run.Confirm
				item.ID += item.At.UTC().Format(time.RFC3339Nano)
			case state == trigger.StateHeld && row.Reason.AsksPerson():
				item = newInboxItem(InboxHold, row)
			}
			item.Cause = cause.ID
			item.Summary = cause.Error
			r.Items = append(r.Items, item)
		}
	}
	return nil
}

// replaceable reports whether the row is an outsider's hold that the engine ends without a launch after a
// release, if its trigger has fired again for the card. Each comment or notice is a request of its own.
func replaceable(row *trigger.Effect) bool {
	return row.State == trigger.StateHeld && (row.Reason == trigger.ReasonOutsider || row.Reason == trigger.ReasonOutsiderEdit) &&
		!row.ConsumeMarked && row.Generation == 0 && row.Event.Kind != tracker.KindCommented && slices.Contains(tracker.Kinds(), row.Event.Kind)
}

// withoutReplaced drops the holds that a later launch has replaced.
func (r *inboxReader) withoutReplaced(ctx context.Context, rows []trigger.Effect) ([]trigger.Effect, error) {
	var cardIDs []string
	for i := range rows {
		if replaceable(&rows[i]) {
			cardIDs = append(cardIDs, rows[i].CardID)
		}
	}
	ofCard, err := r.rowsOf(ctx, cardIDs)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		return replaceable(&row) && slices.ContainsFunc(ofCard[row.CardID], func(o *trigger.Effect) bool {
			_, screened := trigger.BotOf(o.Lane)
			proceeds := o.State.Live() && screened || o.State == trigger.StateRunning || o.RunFailed() || o.Outcome.Launched() || o.Outcome.Applied()
			return o.ID > row.ID && o.SubscriptionID == row.SubscriptionID && o.Job() == row.Job() && proceeds
		})
	}), err
}

// rowsOf returns the rows of some cards, newest first.
func (r *inboxReader) rowsOf(ctx context.Context, cardIDs []string) (map[string][]*trigger.Effect, error) {
	if len(cardIDs) == 0 {
		return nil, nil
	}
	q := trigger.EffectQuery{TenantID: r.tenantID, CardIDs: cardIDs, Newest: true, Limit: inboxCardRows}.Select(trigger.ViewStatus)
	rows, err := r.store.EffectList(ctx, q)
	ofCard := make(map[string][]*trigger.Effect)
	for i := range rows {
		ofCard[rows[i].CardID] = append(ofCard[rows[i].CardID], &rows[i])
	}
	return ofCard, err
}

// cardsWithPulls returns the unfinished cards with a run's pull request that awaits a review.
func (r *inboxReader) cardsWithPulls(ctx context.Context) ([]*tracker.Card, error) {
	done, err := newestIn(ctx, r.store, r.tenantID, trigger.StateDone, inboxDone, trigger.ViewStatus)
	if err != nil {
		return nil, err
	}
	var ids []string
	reported := make(map[string]string) // each card's latest pull request
	for i := range done {
		if _, url := tracker.ParsePullURL(done[i].LatestRun().URL); url != "" && done[i].CardID != "" && reported[done[i].CardID] == "" {
			ids = append(ids, done[i].CardID)
			reported[done[i].CardID] = url
		}
	}
	followed, err := r.store.CardsWithOpenPulls(ctx, r.tenantID, inboxPulls)
	if err != nil || len(ids)+len(followed) == 0 {
		return nil, err
	}
	boards, err := r.store.Boards().List(ctx, r.tenantID)
	if err != nil {
		return nil, err
	}
	settled := func(c *tracker.Card) bool {
		return board.Finished(boards, c.Snapshot()) || !slices.ContainsFunc(c.Links, func(l tracker.Link) bool { return c.AwaitsReview(&l) })
	}
	r.AtLeast = r.AtLeast || len(followed) == inboxPulls
	followed = slices.DeleteFunc(followed, func(c tracker.Card) bool { return settled(&c) })
	for i := range followed[:min(len(followed), countRows+1)] {
		ids = append(ids, followed[i].ID)
	}
	slices.Sort(ids)
	cards, err := board.ReadCards(ctx, r.store, r.tenantID, slices.Compact(ids))
	for _, card := range cards {
		if url := reported[card.ID]; url != "" && card.Link(url) == nil { // no connection follows it
			card.ReportLink(url)
		}
	}
	cards = slices.DeleteFunc(cards, settled)
	r.AtLeast = r.AtLeast || len(cards) > countRows
	return cards[:min(len(cards), countRows)], err
}

// addReviews adds the pull requests of runs that await a review, unless a bot is at work on the card.
func (r *inboxReader) addReviews(ctx context.Context) error {
	cards, err := r.cardsWithPulls(ctx)
	if err != nil {
		return err
	}
	var ids []string
	for _, card := range cards {
		ids = append(ids, card.ID)
	}
	ofCard, err := r.rowsOf(ctx, ids)
	if err != nil {
		return err
	}
	atWork := func(row *trigger.Effect) bool {
		return row.Job() == trigger.JobLaunch && (row.State.Live() || row.State == trigger.StateRunning)
	}
	for _, card := range cards {
		rows := ofCard[card.ID]
		if slices.ContainsFunc(rows, atWork) {
			continue
		}
		for i := range card.Links {
			if link := &card.Links[i]; card.AwaitsReview(link) {
				pull, err := r.statusOf(ctx, link)
				if err != nil {
					return err
				}
				r.Items = append(r.Items, reviewItem(card, &pull, rows))
			}
		}
	}
	return nil
}

// statusOf reads the feedback on an open pull request only with texts, because each takes a command.
func (r *inboxReader) statusOf(ctx context.Context, link *tracker.Link) (status PullStatus, err error) {
	if r.texts {
		var pr *tracker.PullRequest
		if pr, err = (links.Links{Store: r.store}).Feedback(ctx, r.tenantID, link.Value); pr != nil {
			status = pullStatus(pr)
		}
	}
	status.URL = link.Value
	status.State = tracker.PullOpen
	return status, err
}

// reviewItem returns the item of a pull request. Each run that reports it, as after a review, makes it a new one.
func reviewItem(card *tracker.Card, pull *PullStatus, rows []*trigger.Effect) InboxItem {
	item := InboxItem{Kind: InboxReview}
	key := tracker.LinkKey(pull.URL)
	if i := slices.IndexFunc(rows, func(row *trigger.Effect) bool { return tracker.LinkKey(row.LatestRun().URL) == key }); i >= 0 {
		item = newInboxItem(InboxReview, rows[i])
	}
	item.ID += " " + key
	item.CardID = card.ID
	item.Card = card.Name()
	item.Title = card.Title
	item.Pull = pull
	return item
}

func (r *inboxReader) addStranded(ctx context.Context) error {
	stranded, err := strandedWork(ctx, r.store, r.tenantID)
	for _, t := range stranded {
		r.Items = append(r.Items, InboxItem{ID: "stranded " + t.Instance + " " + t.Dir, Kind: InboxStranded, Bot: t.Bot, Card: t.Card, Summary: t.Cause})
	}
	return err
}

// addTexts adds the whole questions, and what the cards say now.
func (r *inboxReader) addTexts(ctx context.Context, items []InboxItem) error {
	var launches, cardIDs []string
	for i := range items {
		item := &items[i]
		if item.Kind == InboxQuestion || item.Kind == InboxHold {
			launches = append(launches, item.Launch)
		}
		if item.CardID != "" && !slices.Contains(cardIDs, item.CardID) {
			cardIDs = append(cardIDs, item.CardID)
		}
	}
	cards, err := board.ReadCards(ctx, r.store, r.tenantID, cardIDs)
	var rows []trigger.Effect
	if err == nil && len(launches) > 0 {
		rows, err = r.store.EffectList(ctx, trigger.EffectQuery{TenantID: r.tenantID, IDs: launches}.Select(trigger.ViewWhole))
	}
	for i := range items {
		item := &items[i]
		if j := slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.ID == item.Launch }); j >= 0 && item.Kind != InboxAbsent {
			item.Question = rows[j].Question()
			item.Permission = rows[j].LatestRun().Confirm // it may have asked another question since the first read
			item.Unchanged = item.CardID != "" && wording.EndedUnchanged(rows[j].Run)
			if comment := rows[j].Event.Comment; comment != nil && item.Kind == InboxHold {
				item.Comment = comment.Text
			}
		}
		if j := slices.IndexFunc(cards, func(c *tracker.Card) bool { return c.ID == item.CardID }); j >= 0 {
			item.addCard(cards[j])
		}
	}
	return err
}

func (item *InboxItem) addCard(card *tracker.Card) {
	item.Card = card.Name()
	item.Title = card.Title
	item.CardRev = card.Rev
	for _, assignee := range card.Assignees {
		item.People = append(item.People, tracker.PersonKey(assignee))
	}
	// Any release approves the card's text.
	if item.Kind == InboxHold && (item.Reason == trigger.ReasonOutsider || item.Reason == trigger.ReasonOutsiderEdit || !card.TextAuthor().IsZero()) {
		item.Body = card.Body
	}
}
