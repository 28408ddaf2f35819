package lint

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfColumnRivals warns if one event can fire two triggers that move its card to different columns (A2, in order).
func (r *Tenant) warnOfColumnRivals(w *warnings, s *trigger.Subscription) {
	if !actsOnEvents(s) {
		return
	}
	for _, other := range r.others(s) {
		if !actsOnEvents(other) || !mayShareCard(s, other) || !mayShareEvent(s, other) {
			continue
		}
		board := r.board(cmp.Or(s.On.BoardID, other.On.BoardID))
		own, field := r.columnOf(s, board)
		theirs, _ := r.columnOf(other, board)
		if own == nil || theirs == nil || own.ID == theirs.ID {
			continue
		}
		wins := cmp.Or(cmp.Compare(s.Rank, other.Rank), cmp.Compare(s.Name(), other.Name())) > 0
		why := "actions apply by rank and then by name, and the last one's column stays"
		if own.Terminal || theirs.Terminal { // A3, people win
			wins = own.Terminal && (!theirs.Terminal || !wins)
			why = "an action doesn't move a card that another action has finished"
		}
		winner := other
		if wins {
			winner = s
		}
		if s.ByMember {
			stays := map[bool]*tracker.Column{true: own, false: theirs}[wins]
			names := display.Of(board)
			w.add("do."+field, "the trigger %s moves the card to %s. If one change fires both, the card ends up in %s",
				r.mention(s, other), names.Column(theirs.ID), names.Column(stays.ID))
			continue
		}
		w.add("do."+field, "the trigger %s moves the card to %s. If one event fires both, %s wins: %s",
			other.Name(), theirs.Title(), cmp.Or(winner.Name(), "this trigger"), why)
	}
}

func actsOnEvents(s *trigger.Subscription) bool {
	return s.Do != nil && !s.Disabled && !s.Timed() && !s.Type().Scheduled()
}

// columnOf returns the column to which a `do` moves a card, and the field that names it. The column is nil if the
// card stays, the column is computed, or the board is nil.
func (r *Tenant) columnOf(s *trigger.Subscription, board *tracker.Board) (_ *tracker.Column, field string) {
	if board == nil {
		return nil, ""
	}
	if s.Do.Move != "" || len(s.Do.AddLabels) == 0 {
		return board.Column(s.Do.Move), "move"
	}
	hooks := r.planner().Hooks
	for i := range hooks {
		if hooks[i].BoardID != board.ID {
			continue
		}
		if action := (editplan.Connection{Hook: &hooks[i], Board: board}).Rewrite(s.Do); action.Move != "" {
			return board.Column(action.Move), action.MoveField
		}
	}
	return nil, ""
}

// mayShareEvent reports whether one event can fire both triggers. It does not evaluate `when`.
func mayShareEvent(a, b *trigger.Subscription) bool {
	differ := func(x, y string) bool { return x != "" && y != "" && x != y }
	switch {
	case differ(a.On.Command, b.On.Command), differ(a.On.From, b.On.From):
		return false
	case slices.ContainsFunc(a.Consume, tracker.InFold(b.Consume)): // only one of them gets the label
		return false
	case len(a.On.Actors) > 0 && len(b.On.Actors) > 0 && !slices.ContainsFunc(a.On.Actors, tracker.InFold(b.On.Actors)):
		return false
	}
	others := firingKinds(b)
	return slices.ContainsFunc(firingKinds(a), func(kind tracker.Kind) bool { return slices.Contains(others, kind) })
}

// firingKinds returns the kinds of the events that usually fire a trigger.
func firingKinds(s *trigger.Subscription) []tracker.Kind {
	switch {
	case s.Type() == ruletype.Command:
		return []tracker.Kind{tracker.KindCommented}
	case slices.Contains(s.On.Kinds, tracker.KindActivity):
		return append([]tracker.Kind{tracker.KindCommented, tracker.KindMoved, tracker.KindLabeled, tracker.KindAssigned}, s.On.Kinds...)
	case len(s.On.Kinds) > 0:
		return s.On.Kinds
	case s.On.From != "":
		return []tracker.Kind{tracker.KindMoved}
	case s.On.To != "":
		return []tracker.Kind{tracker.KindCreated, tracker.KindMoved}
	}
	kinds := []tracker.Kind{tracker.KindCreated}
	if len(s.If.Columns) > 0 {
		kinds = append(kinds, tracker.KindMoved)
	}
	if len(s.If.LabelsAll)+len(s.If.LabelsAny) > 0 {
		kinds = append(kinds, tracker.KindLabeled)
	}
	if len(s.If.Assignees) > 0 {
		kinds = append(kinds, tracker.KindAssigned)
	}
	return kinds
}
