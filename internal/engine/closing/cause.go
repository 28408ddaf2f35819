package closing

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// NoteCause dates the labels that a row's action has just added from the row's event, so that a delay of the action
// hides no answer. had are the card's earlier labels. Call it only if the action has no comment, which would be the question.
func NoteCause(card *tracker.Card, had []string, row *trigger.Effect) {
	e := &row.Event
	forEvent := row.Job() == trigger.JobDo && row.Timer == "" && !e.Swept()
	if card.External == nil || !forEvent {
		return
	}
	labeling := tracker.Labeling{CausedAt: occurredAt(e).UTC().Truncate(time.Millisecond)}
	if e.Action == nil {
		labeling.CausedBy = e.Actor.ID
	}
	if e.Comment != nil {
		labeling.CauseURL = e.Comment.URL
	}
	for _, label := range card.Labels {
		if !tracker.ContainsFold(had, label) {
			labeling.Label = tracker.Fold(label)
			card.Labelings = append(card.Labelings, labeling)
		}
	}
}

// occurredAt returns when a change was made at its source, or the change to which its action has responded.
func occurredAt(e *trigger.Event) time.Time {
	afterWait := e.FollowsTimer || (e.Action != nil && e.Action.Launch != "")
	if afterWait { // OccurredAt is the beginning of the timer or the run
		return e.At
	}
	return cmp.Or(e.Entry.At, e.OccurredAt, e.At)
}

// warningAtCause returns the warning of a labeling that NoteCause has dated.
func (h *History) warningAtCause(l tracker.Labeling) warning {
	cause := h.causeOf(l)
	w := warning{Addition: Addition{Entry: cause, By: l.CausedBy}, from: cause, beforeLabel: true}
	if l.CausedBy == "" { // any entry of that moment may be the cause
		w.knownUntil = l.CausedAt
	}
	return w
}

// causeOf returns the place of a labeling's event. A person can have several entries in a second. In doubt, it is the
// earliest, so that no answer is missed.
func (h *History) causeOf(l tracker.Labeling) tracker.Entry {
	isCause := func(e tracker.BoardEvent) bool { return e.Comment != nil && e.Comment.URL == l.CauseURL }
	var candidates []tracker.Entry
	for _, e := range h.Entries {
		if e.Actor.ID != l.CausedBy || !e.At.Equal(l.CausedAt) {
			continue
		}
		if l.CauseURL != "" && slices.ContainsFunc(e.Events, isCause) {
			return e.Entry
		}
		candidates = append(candidates, e.Entry)
	}
	if len(candidates) == 0 {
		return tracker.Entry{At: l.CausedAt}
	}
	return slices.MinFunc(candidates, func(a, b tracker.Entry) int { return cmp.Compare(a.Seq, b.Seq) })
}
