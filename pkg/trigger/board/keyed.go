package board

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// keyedTombstoneFor is how long a deleted keyed card stays. An insert has no revision to compare, so only the
// tombstone stops a repeated creation that was checked before the deletion. No write takes this long (E9, card changes).
const keyedTombstoneFor = 30 * time.Second

// checkKeyed rejects a write that changes what only a keyed card's application may. was is nil for a new card.
func checkKeyed(was, next *tracker.Card) error {
	if was == nil || was.AppKey == "" || next.Version > was.Version {
		return nil
	}
	var what string
	switch {
	case next.Deleted:
		what = "delete it"
	case next.Title != was.Title, next.Body != was.Body:
		what = "change its title or body"
	case next.BoardID != was.BoardID:
		what = "move it to another board"
	case !slices.Equal(next.BlockedBy, was.BlockedBy):
		what = "change its blockers"
	case next.AppKey != was.AppKey, next.Version != was.Version:
		what = "set its key and version"
	default:
		return nil
	}
	return &trigger.RefusedError{Op: "change card", ID: was.ID, Why: "the card has a key, so only its application can " + what}
}

// keepKeyedTombstones returns the cards as CardPendingRemove must get them so that it leaves the recently deleted
// keyed ones. It postpones their next sweep, which advances PendingAt and so removes them.
func (r *Relay) keepKeyedTombstones(ctx context.Context, cards []*tracker.Card) ([]*tracker.Card, error) {
	cards = slices.Clone(cards)
	for i, card := range cards {
		until := card.UpdatedAt.Add(keyedTombstoneFor)
		if !card.Deleted || card.AppKey == "" || card.PendingAt.After(until) {
			continue
		}
		mark := tracker.PendingCard{TenantID: card.TenantID, CardID: card.ID, PendingAt: card.PendingAt}
		if _, err := r.Cards.CardPendingTouch(ctx, mark, until); err != nil {
			return nil, err
		}
		cards[i] = &tracker.Card{TenantID: card.TenantID, ID: card.ID, Pending: card.Pending}
	}
	return cards, nil
}
