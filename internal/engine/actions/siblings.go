package actions

import (
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Siblings are the `do` actions of one event. They are applied by rank, and then by name (A2, in order).

// MarkPreceded sets Preceded on those of one event's new rows that follow a sibling. Timers are siblings only if they
// are due together.
func MarkPreceded(ofEvent []trigger.Effect) {
	if len(ofEvent) < 2 {
		return
	}
	first := make(map[time.Time]*trigger.Effect) // by due time
	for i := range ofEvent {
		row := &ofEvent[i]
		if row.CardID == "" || !isOrdinaryDo(row) || row.State.Over() {
			continue
		}
		due := row.DueAt.UTC()
		switch other := first[due]; {
		case other == nil:
			first[due] = row
		case compareActions(row, other) < 0:
			other.Preceded = true
			first[due] = row
		default:
			row.Preceded = true
		}
	}
}

// compareActions orders the actions of a card by event, rank and name.
func compareActions(a, b *trigger.Effect) int { return entryOf(a).compare(entryOf(b)) }
