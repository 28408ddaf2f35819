package lint

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// destination returns the column of its board to which a trigger's `do` moves each card, and the field that does so.
// The column is nil if there is none.
func destination(planner *editplan.Planner, s *trigger.SubscriptionSpec) (_ *tracker.Column, field string) {
	board := planner.Boards[s.On.BoardID]
	if s.Do == nil || board == nil {
		return nil, ""
	}
	for _, action := range planner.Rewrites(board.ID, s.Do) {
		if to := board.Column(action.Move); to != nil && len(action.From) == 0 {
			return to, "do." + action.MoveField
		}
	}
	return nil, ""
}

// MovesFinished reports whether a trigger's `do` can move a finished card to an open column, although nothing in the
// trigger asks for that.
func MovesFinished(planner *editplan.Planner, s *trigger.SubscriptionSpec) bool {
	if !overlooksFinished(s) {
		return false
	}
	to, _ := destination(planner, s)
	if to == nil || to.Terminal {
		return false
	}
	return slices.ContainsFunc(planner.Boards[s.On.BoardID].Columns, func(c tracker.Column) bool { return c.Terminal })
}

// overlooksFinished reports whether a trigger fires for finished cards without mentioning them.
func overlooksFinished(s *trigger.SubscriptionSpec) bool {
	if s.On.From+s.On.To != "" || len(s.If.Columns) > 0 {
		return false
	}
	if exprtext.ReadsAny(s.When, "card.finished", "card.column", "event.before.column", "event.from", "event.to") {
		return false
	}
	if s.Type() == ruletype.Event {
		return !slices.Equal(s.On.Kinds, []tracker.Kind{tracker.KindCreated})
	}
	return s.Type() == ruletype.State
}

func (r *Tenant) warnOfFinished(w *warnings, s *trigger.Subscription) {
	if s.Do == nil || !MovesFinished(r.planner(), &s.SubscriptionSpec) {
		return
	}
	_, field := destination(r.planner(), &s.SubscriptionSpec)
	const plain = "also moves finished cards, which reopens them"
	w.addFor(s, field, plain, plain+`: to skip them, add when: "!card.finished"`)
	w.offer("Only if it is open", func(s *trigger.SubscriptionSpec) { addTerm(s, phrasebook.Term{ID: phrasebook.Finished, Not: true}) })
}
