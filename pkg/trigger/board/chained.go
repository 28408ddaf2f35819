package board

import (
	"context"

	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// writeCard writes a card. For a chain.Move, the audit entry comes first, in the same command if possible.
func (b *Board) writeCard(ctx context.Context, w *tracker.CardWrite) error {
	move := chain.MoveOf(ctx)
	if move == nil {
		return b.Cards.CardsWrite(ctx, *w)[0]
	}
	if store := storeports.Chains(b.Cards); store != nil && !move.Began() && w.PrevRev != 0 {
		if b.Relay.writeChained(ctx, store, move, w) < chain.CardWritten {
			return chain.ErrStopped
		}
		return nil
	}
	if err := move.SaveEntry(ctx); err != nil {
		return err
	}
	return b.Cards.CardsWrite(ctx, *w)[0]
}

// writeChained sends a move's chain, with the event if its seq is predictable. The event stays pending on the
// card, and relayWritten logs it if the chain has not.
func (r *Relay) writeChained(ctx context.Context, store chain.Store, move *chain.Move, w *tracker.CardWrite) chain.Progress {
	reserver, reserves := r.Log.(chain.Reserver)
	if !reserves || w.Event == nil {
		return move.Write(ctx, store, chain.MoveWrite{Card: *w})
	}
	card := stored(w)
	events := r.predictEvent(card, move.Head)
	if events == nil {
		return move.Write(ctx, store, chain.MoveWrite{Card: *w})
	}
	var inserted []trigger.Event
	end := r.beginInsert(card.TenantID)
	defer func() { end(inserted, []*tracker.Card{card}) }()

	event := &events[0]
	hold, allocated := reserver.Reserve(card.TenantID)
	progress := move.Write(ctx, store, chain.MoveWrite{Card: *w, Event: event, Hold: hold})
	if progress >= chain.SeqAllocated && allocated != nil {
		allocated(event.Seq, event.Seq, move.Head.Cursor)
	}
	switch progress {
	case chain.SeqAllocated:
		_ = r.fill(ctx, card.TenantID, events, chain.ErrStopped) // after an error, the tail closes the hole
	case chain.Logged:
		r.rememberLogged(events)
		inserted = events
	}
	return progress
}

// predictEvent returns a list with the card's latest event, at the seq after the head's. It returns nil if the event
// needs the ordinary relay, or if the tenant is busy, so that another event is likely to take that seq.
func (r *Relay) predictEvent(card *tracker.Card, head *trigger.Head) []trigger.Event {
	idle := head != nil && head.Cursor == head.Seq
	lifted, _ := r.lifted.Get(card.TenantID) // (T4, restored heads)
	if !idle || !lifted || !r.canLogLatest(card) {
		return nil
	}
	events := []trigger.Event{logEvent(card.TenantID, &card.Pending[len(card.Pending)-1])}
	events[0].Seq = head.Seq + 1
	return events
}
