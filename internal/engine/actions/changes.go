package actions

import (
	"context"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// historiesMax is how many cards' changes a replica keeps, and historyBytesMax their size for one card.
	historiesMax    = 16
	historyBytesMax = 2 << 20
)

// changes returns the latest changes of the row's card, without their bodies. Each of an event's actions adds one, so a
// sibling reads only those that the one before it has not.
func (x *Executor) changes(ctx context.Context, row *trigger.Effect, card *tracker.Card) (history.Recent, error) {
	var known history.Recent
	if x.Queues != nil {
		known, _ = x.Queues.histories.Get(cardKeyOf(row))
	}
	recent, err := known.Update(bytelimit.Bare(ctx), x.Board.Log, card)
	if err != nil {
		return recent, rows.Lookup(err)
	}
	x.Queues.keepChanges(row, recent)
	return recent, nil
}

// keepChanges caches the changes of the row's card, if that has a queue.
func (qs *Queues) keepChanges(row *trigger.Effect, recent history.Recent) {
	if qs == nil {
		return
	}
	if _, queued := qs.byCard.Get(cardKeyOf(row)); !queued {
		return
	}
	if recent = recent.Shortened(); recent.Bytes() <= historyBytesMax {
		qs.histories.Put(cardKeyOf(row), recent, historiesMax)
	}
}
