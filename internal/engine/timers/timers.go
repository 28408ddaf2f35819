// Package timers decides which cards get a timer again after a discard, an undo or the restoring of a trigger.
package timers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Restart starts a trigger's timer from zero. seqs has, for each card, the seq of the event that the restart is about.
// Restart appends one event for each card and seq, however often it is called. The tail tests the conditions.
func Restart(ctx context.Context, b *board.Board, sub *trigger.Subscription, seqs map[string]int64) error {
	const pageSize = 200
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(seqs)), pageSize) {
		read := loop.WallTime()
		cards, err := board.ReadCards(ctx, bytelimit.BareCards(b.Cards), sub.TenantID, ids)
		if err != nil {
			return err
		}
		var events []trigger.Event
		for _, card := range cards {
			e := trigger.TimerEvent(sub, card)
			e.EID = fmt.Sprintf("%s:%d", e.EID, seqs[card.ID])
			e.At = b.Clock.Now()
			events = append(events, e)
		}
		// With ErrEventExists, a card has changed since an earlier call appended its event.
		if _, err = b.Relay.Append(ctx, sub.TenantID, events, read); err != nil && !errors.Is(err, trigger.ErrEventExists) {
			return err
		}
	}
	return nil
}
