package lint

import (
	"slices"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MovesFinished reports whether a trigger's `do` can move a finished card, although nothing in the trigger asks for
// that: to an open column, or after a `for` to another terminal one. board is the trigger's, and may be nil.
func MovesFinished(s *trigger.SubscriptionSpec, board *tracker.Board) bool {
	if s.Do == nil || board == nil || !overlooksFinished(s) {
		return false
	}
	to := board.Column(s.Do.Move)
	if to == nil || (to.Terminal && s.Type() != ruletype.Timer) {
		return false
	}
	return slices.ContainsFunc(board.Columns, func(c tracker.Column) bool { return c.Terminal && c.ID != to.ID })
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
	return s.Type() == ruletype.State || s.Type() == ruletype.Timer
}

func (r *Tenant) warnOfFinished(w *warnings, s *trigger.Subscription) {
	board := r.board(s.On.BoardID)
	if !MovesFinished(&s.SubscriptionSpec, board) {
		return
	}
	result := "reopens them"
	if board.Column(s.Do.Move).Terminal {
		result = "changes how they ended"
	}
	w.add("do.move", `also moves finished cards, which %s: to skip them, add when: "!card.finished"`, result)
	w.offer("Only if it is open", func(s *trigger.SubscriptionSpec) { addTerm(s, phrasebook.Term{ID: phrasebook.Finished, Not: true}) })
}

// onlyFinished reports whether a trigger requires a finished card.
func onlyFinished(s *trigger.Subscription, board *tracker.Board) bool {
	isFinished := func(t phrasebook.Term) bool { return t.ID == phrasebook.Finished && !t.Not }
	if slices.ContainsFunc(phrasebook.Read(s.When, phrasebook.ScopeOf(&s.SubscriptionSpec)).Terms, isFinished) {
		return true
	}
	required := requiredColumns(s)
	isOpen := func(c tracker.Column) bool { return !c.Terminal && slices.Contains(required, c.ID) }
	return len(required) > 0 && !slices.ContainsFunc(board.Columns, isOpen)
}
