package lint

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfMissingBlockers warns of an action that finishes a card after its blockers, if it may fire for a new card.
// People link the blockers afterwards, when the card is already finished.
func (r *Tenant) warnOfMissingBlockers(w *warnings, s *trigger.Subscription) {
	board := r.board(s.On.BoardID)
	if !s.WaitForBlockers || s.Do == nil || board == nil || len(board.Columns) == 0 {
		return
	}
	if to, _ := destination(r.planner(), &s.SubscriptionSpec); to == nil || !to.Terminal {
		return
	}
	if columns := requiredColumns(s); len(columns) == 0 || slices.Contains(columns, board.Columns[0].ID) {
		const plain = "does not wait for a card that nothing blocks yet, so the action finishes it at once"
		w.addFor(s, "wait_for_blockers", plain, "does not wait for a card that has no blockers yet, so the action finishes it at once. "+
			"Set on.to to a column that the card enters after its blockers are linked")
	}
}
