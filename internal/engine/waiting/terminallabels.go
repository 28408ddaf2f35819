package waiting

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// followLabels starts the subscription's timer for the cards that match it only since a label has become terminal, or
// has ceased to be. No event reports that change. A timer whose card no longer matches ends when it is due.
func (s boardSwitch) followLabels(ctx context.Context, sub *trigger.Subscription) error {
	onBoard := *sub
	onBoard.On.BoardID = s.on.ID
	m := match.Stored(&onBoard)
	former := *s.on
	former.Declared = new(*s.on.Declared)
	former.Declared.TerminalLabels = Toggled(s.on.Declared.TerminalLabels, s.on.Declared.PendingLabels)
	before := m.WithBoards(map[string]*tracker.Board{s.on.ID: &former})
	after := m.WithBoards(map[string]*tracker.Board{s.on.ID: s.on})
	isUnaffected := func(card *tracker.Card) bool {
		e := trigger.TimerEvent(sub, card)
		held, _ := before.HoldsFor(&e, e.After) // a failed evaluation counts as false
		holds, _ := after.HoldsFor(&e, e.After)
		return held || !holds
	}
	for at := (trigger.Backfill{}); !at.Done; {
		cards, next, err := nextCards(ctx, s.Store, after, at, rows.PageSize)
		if err != nil {
			return err
		}
		at = next
		if err := s.restart(ctx, sub, slices.DeleteFunc(cards, isUnaffected)); err != nil {
			return err
		}
	}
	return nil
}

// Toggled returns the labels that are in exactly one of two lists.
func Toggled(a, b []string) []string {
	return slices.Concat(slices.DeleteFunc(slices.Clone(a), tracker.InFold(b)), slices.DeleteFunc(slices.Clone(b), tracker.InFold(a)))
}
