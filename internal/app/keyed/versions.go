package keyed

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The first page of a card's events is small, because most repeats are recent.
const (
	firstLogPage = 4
	logPage      = 100
)

var errCreatedMeanwhile = errors.New("the card was created concurrently")

// checkVersion reports whether the change is the next one of the card, which may be nil. For a repeat, it returns
// false and no error.
func (x *application) checkVersion(ctx context.Context, card *tracker.Card) (applies bool, err error) {
	c := &x.change
	needsCard := c.Version > 1 && !c.Supersedes()
	if card == nil && needsCard && x.arrival.Provisional {
		return false, &trigger.VersionError{Version: c.Version, Expected: 1}
	}
	stored := card
	if card == nil {
		stored, err = x.tombstone(ctx)
	} else if card.AppKey == "" {
		err = x.restoreKey(ctx, card)
	}
	if err != nil {
		return false, err
	}
	unexpected := &trigger.VersionError{Version: c.Version, Expected: stored.Version + 1}
	switch {
	case c.Version <= stored.Version:
		earlier, err := x.latestUpTo(ctx, stored.Pending, c.Version)
		if err == nil && earlier.Version == c.Version && earlier.Digest != x.digest {
			return false, unexpected
		}
		if err == nil && earlier.Version != c.Version && x.arrival.Forks {
			return false, ErrVersionSkipped
		}
		return false, err
	case c.Supersedes(), x.arrival.Forks && c.Create != nil && card == nil:
		return true, nil
	case c.Version > unexpected.Expected:
		return false, unexpected
	case card == nil && stored.Version > 0:
		return false, tracker.Fieldf("key", "the card was deleted: only import can revive it")
	case card == nil && c.Create == nil:
		return false, tracker.Fieldf("create", "is required in a card's first change, unless that is an import")
	case card != nil && c.Create != nil:
		return false, tracker.Fieldf("create", "the card exists: use import to replace it")
	}
	return true, nil
}

// restoreKey gives a card the key and the version that the embedded store of release 0.9.0 has dropped.
func (x *application) restoreKey(ctx context.Context, card *tracker.Card) error {
	latest, err := x.latestUpTo(ctx, card.Pending, math.MaxInt64)
	card.AppKey = x.change.Key
	card.Version = latest.Version
	return err
}

// tombstone returns what is known about a card that does not exist: its version, which is 0 for a new key, and its
// pending events. A deleted card stays until its events are in the log, so the order of the reads matters.
func (x *application) tombstone(ctx context.Context) (*tracker.Card, error) {
	card, err := tracker.CardGet(ctx, x.board.Cards, x.tenantID, x.cardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		if logged, err := x.mayHaveEvents(ctx); err != nil || !logged {
			return &tracker.Card{}, err
		}
		latest, err := x.latestUpTo(ctx, nil, math.MaxInt64)
		return &tracker.Card{Version: latest.Version}, err
	case err == nil && !card.Deleted:
		return nil, errCreatedMeanwhile
	}
	return card, err
}

// mayHaveEvents saves each new card of an import a query of its own.
func (x *application) mayHaveEvents(ctx context.Context) (bool, error) {
	if outbox := storeports.Of(x.store).CardOutbox; outbox != nil {
		return outbox.CardMayHaveEvents(ctx, x.tenantID, x.cardID)
	}
	return true, nil
}

// latestUpTo returns the card's latest applied change with at most this version; zero if the log has none.
func (x *application) latestUpTo(ctx context.Context, pending []tracker.BoardEvent, version int64) (tracker.AppliedChange, error) {
	event, err := x.latestEventUpTo(ctx, pending, version)
	return event.Change, err
}

// latestEventUpTo returns the event of that change.
func (x *application) latestEventUpTo(ctx context.Context, pending []tracker.BoardEvent, version int64) (tracker.BoardEvent, error) {
	wanted := func(c tracker.AppliedChange) bool { return c.Version > 0 && c.Version <= version }
	for i := range slices.Backward(pending) {
		if wanted(pending[i].Change) {
			return pending[i], nil
		}
	}
	before := int64(math.MaxInt64)
	for limit := firstLogPage; ; limit = logPage {
		events, err := x.board.Log.EventListByCard(bytelimit.Bare(ctx), x.tenantID, x.cardID, before, limit)
		for i := range events {
			if wanted(events[i].Change) {
				return events[i].BoardEvent, nil
			}
			before = events[i].Seq
		}
		if err != nil || len(events) < limit {
			return tracker.BoardEvent{}, err
		}
	}
}
