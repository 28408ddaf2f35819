package keyed

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// ErrVersionSkipped says that a card is past a change's version, and never had that version. See Arrival.Forks.
var ErrVersionSkipped = errors.New("the card has skipped the version")

// AppliedUntil returns the time of a card's latest applied change, as its sender gave it; zero if the log has none.
func (a *Applier) AppliedUntil(ctx context.Context, key string) (time.Time, error) {
	x := &application{Applier: a, cardID: tracker.KeyedCardID(key)}
	var pending []tracker.BoardEvent
	switch card, err := tracker.CardGet(ctx, a.board.Cards, a.tenantID, x.cardID); {
	case err == nil:
		pending = card.Pending
	case !errors.Is(err, tracker.ErrNotFound):
		return time.Time{}, err
	}
	latest, err := x.latestEventUpTo(ctx, pending, math.MaxInt64)
	return latest.OccurredAt, err
}
