package actions

import (
	"context"

	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

const (
	// historiesMax is how many cards' changes a replica keeps, and historyBytesMax their size for one card.
	historiesMax    = 16
	historyBytesMax = 2 << 20
)

// changes returns the latest changes of the row's card. Each of an event's actions adds one, so a sibling reads only
// those that the one before it has not.
func (x *Executor) changes(ctx context.Context, row *trigger.Effect, card *tracker.Card) (history.Recent, error) {
	key := cardKeyOf(row)
	queued := false
	var known history.Recent
	if x.Queues != nil {
		_, queued = x.Queues.byCard.Get(key)
		known, _ = x.Queues.histories.Get(key)
	}
	recent, err := known.Update(ctx, x.Board.Log, card)
	if err == nil && queued && recent.Bytes() <= historyBytesMax {
		x.Queues.histories.Put(key, recent, historiesMax)
	}
	return recent, rows.Lookup(err)
}
