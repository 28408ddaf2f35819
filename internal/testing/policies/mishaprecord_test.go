package policies

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// changer is who has changed an issue.
type changer string

const (
	byPerson   changer = "a person"
	byTriggerd changer = "triggerd"
	byRename   changer = "a rename"
)

// issueChange is what one request has changed on the tracker.
type issueChange struct {
	at            time.Time
	by            changer
	before, after facts
	comment       string
}

func (c issueChange) adds(fact string) bool { return !c.before[fact] && c.after[fact] }

func (c issueChange) removes(fact string) bool { return c.before[fact] && !c.after[fact] }

// watchedIssue is an issue with its history on the tracker. issue is nil until it is opened.
type watchedIssue struct {
	plot
	title   string
	issue   issue
	state   facts
	texts   []string
	changes []issueChange
}

// observe reads an issue after a request, and records any change.
func (r *drillRun) observe(w *watchedIssue, by changer) {
	c := issueChange{at: time.Now(), by: by, before: w.state, after: w.issue.read()}
	texts := w.issue.comments()
	c.comment = strings.Join(texts[len(w.texts):], " ")
	w.state = c.after
	w.texts = texts
	if by == byPerson || c.comment != "" || !maps.Equal(c.before, c.after) {
		w.changes = append(w.changes, c)
	}
}

// ending is an issue with what triggerd has stored about it.
type ending struct {
	watchedIssue
	run *drillRun
	// card is nil if the issue has none.
	card   *tracker.Card
	events []trigger.Event
	rows   []trigger.Effect
	harms  []harm
}

func (r *drillRun) cardsByTitle() map[string]*tracker.Card {
	page, err := r.Mem.CardList(r.t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: r.hook().BoardID, Limit: 100})
	require.NoError(r.t, err)
	cards := map[string]*tracker.Card{}
	for i := range page.Cards {
		cards[page.Cards[i].Title] = &page.Cards[i]
	}
	return cards
}

func (r *drillRun) hook() *trigger.Hook {
	hook, err := r.Mem.Hooks().Get(r.t.Context(), tenant, "tracker")
	require.NoError(r.t, err)
	return hook
}

func (r *drillRun) endings() (all []*ending) {
	rows, err := r.Mem.EffectList(r.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(r.t, err)
	slices.SortStableFunc(rows, func(a, b trigger.Effect) int { return cmp.Compare(a.EventSeq, b.EventSeq) })
	events := r.Events(r.t)
	cards := r.cardsByTitle()
	for _, w := range r.issues {
		e := &ending{run: r, card: cards[w.title]}
		r.exclusively(func() {
			r.observe(w, byTriggerd) // in case a write has not named its issue
			e.watchedIssue = *w
		})
		first := slices.IndexFunc(events, func(event trigger.Event) bool { return event.After != nil && event.After.Title == w.title })
		if first >= 0 {
			id := events[first].CardID
			e.events = slices.DeleteFunc(slices.Clone(events), func(event trigger.Event) bool { return event.CardID != id || event.Source != trigger.SourceBoard })
			e.rows = slices.DeleteFunc(slices.Clone(rows), func(row trigger.Effect) bool { return row.CardID != id })
		}
		all = append(all, e)
	}
	return all
}

// boardFacts is snapshotFacts for a board with an archive.
func boardFacts(s *tracker.Snapshot) facts {
	f := snapshotFacts(s)
	if snapshotColumn(s) == "archive" {
		f[closed] = true
	}
	return f
}

func (e *ending) failedWrites() (failed []*trigger.Effect) {
	for i := range e.rows {
		row := &e.rows[i]
		if row.State == trigger.StateFailed && row.Job().ForHook() && row.Job() != trigger.JobLookUp {
			failed = append(failed, row)
		}
	}
	return failed
}

// unwrittenEvents returns the events that have a failed write, or that the card's history shows as only on the board.
func (e *ending) unwrittenEvents() []trigger.Event {
	shown := map[int64]bool{}
	for _, row := range e.failedWrites() {
		shown[row.EventSeq] = true
	}
	t := e.run.t
	got := e.run.Get(t, e.run.tokens[mona], "/v1/tenants/acme/cards/"+e.card.ID+"/timeline?limit=50")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	var page struct{ Items []json.RawMessage }
	require.NoError(t, json.Unmarshal([]byte(got.Body), &page))
	for _, item := range page.Items {
		var entry struct{ Seq int64 }
		require.NoError(t, json.Unmarshal(item, &entry))
		if strings.Contains(string(item), `"board_only":`) {
			shown[entry.Seq] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(e.events), func(event trigger.Event) bool { return !shown[event.Seq] })
}

// timeline lists the changes of the issue and its card, and the rows that have not ended well.
func (e *ending) timeline() string {
	type line struct {
		at   time.Time
		text string
	}
	var lines []line
	for _, c := range e.changes {
		comment, _, _ := strings.Cut(c.comment, "<!--")
		lines = append(lines, line{c.at, fmt.Sprintf("issue: %s by %s %s", c.after, c.by, strings.Join(strings.Fields(comment), " "))})
	}
	for i := range e.events {
		event := &e.events[i]
		text := fmt.Sprintf("  card: %s in %s, %s by %s", boardFacts(event.After), snapshotColumn(event.After), event.Kind, event.Actor.ID)
		lines = append(lines, line{event.At, text})
	}
	for i := range e.rows {
		row := &e.rows[i]
		if row.State == trigger.StateDone && len(row.Errors) == 0 {
			continue
		}
		text := fmt.Sprintf("  row %s: %s %s%s", row.ID, row.State, row.Outcome, row.Reason)
		if len(row.Errors) > 0 {
			text += ", after: " + row.Errors[len(row.Errors)-1].Message
		}
		lines = append(lines, line{row.UpdatedAt, text})
	}
	slices.SortStableFunc(lines, func(a, b line) int { return a.at.Compare(b.at) })
	var text strings.Builder
	for _, l := range lines {
		fmt.Fprintf(&text, "%10s %s\n", l.at.Sub(e.run.began).Round(10*time.Millisecond), l.text)
	}
	return text.String()
}
