package ops

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// markUndone says whether an undo has reverted the entry's change. events are those of its card, newest first.
func (e *LogEntry) markUndone(events []trigger.Event) {
	at := slices.IndexFunc(events, func(change trigger.Event) bool { return change.Action != nil && change.Action.Effect == e.ID })
	for i := range at {
		for _, reverted := range events[i].Reverts {
			if reverted.Rev != events[at].CardRev {
				continue
			}
			e.Undone = "undone"
			if reverted.Partly {
				e.Undone = "partly undone"
			}
			e.Changed = e.Undone + ": " + e.Changed
			return
		}
	}
}
