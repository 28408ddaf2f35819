package board

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// SweepEveryDefault is how often a sweeper looks for pending events.
	SweepEveryDefault = 2 * time.Second
	// SweepAfterDefault is the age from which pending events are relayed by a sweeper.
	SweepAfterDefault = 5 * time.Second
	sweepPage         = 100
)

// Sweeper relays events that a crash left pending on cards (E3, nothing is lost).
// Any number of sweepers may run: each moves a card's mark forward by a conditional
// write before it relays, so two of them don't work on the same card.
type Sweeper struct {
	*loop.Loop

	Cards tracker.CardStore
	Relay *Relay
	Clock trigger.Clock
	After time.Duration // how old a mark must be; SweepAfterDefault if 0
}

// NewSweeper returns a sweeper for the board's cards. Nothing runs before Start.
func NewSweeper(b *Board) *Sweeper {
	s := &Sweeper{Cards: b.Cards, Relay: b.Relay, Clock: b.Clock}
	s.Loop = loop.New(loop.Config{Logger: b.Relay.Logger, Interval: SweepEveryDefault, Failed: "sweeper: a round failed; will retry", Last: b.Relay.cleanup.stop}, s.round)
	return s
}

func (s *Sweeper) round(ctx context.Context) error {
	s.Relay.cleanup.start(s.Cards)
	_, err := s.Sweep(ctx)
	return err
}

// Sweep relays each card whose mark is old enough, and returns how many it tried. A
// card that fails becomes due again.
func (s *Sweeper) Sweep(ctx context.Context) (swept int, err error) {
	for {
		now := s.Clock.Now()
		page, err := s.Cards.CardsPending(ctx, now.Add(-cmp.Or(s.After, SweepAfterDefault)), sweepPage)
		if err != nil {
			return swept, err
		}
		var errs []error
		for _, cards := range byTenant(page) {
			n, err := s.relay(ctx, cards, now)
			swept += n
			errs = append(errs, err)
		}
		if err := errors.Join(errs...); err != nil || len(page) < sweepPage {
			return swept, err
		}
	}
}

// byTenant groups cards by tenant, and otherwise keeps their order.
func byTenant(cards []tracker.PendingCard) (groups [][]tracker.PendingCard) {
	index := make(map[string]int)
	for _, p := range cards {
		if _, ok := index[p.TenantID]; !ok {
			index[p.TenantID] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[p.TenantID]] = append(groups[index[p.TenantID]], p)
	}
	return groups
}

// relay relays cards of one tenant together, because an overload leaves many, and returns how many it
// tried. If that fails, it relays each by itself, so that a damaged card blocks no other.
func (s *Sweeper) relay(ctx context.Context, cards []tracker.PendingCard, now time.Time) (int, error) {
	var ids []string
	var errs []error
	for _, p := range cards {
		mine, err := s.Cards.CardPendingTouch(ctx, p, now)
		if err == nil && mine {
			ids = append(ids, p.CardID)
		}
		errs = append(errs, err)
	}
	tenantID := cards[0].TenantID
	if len(ids) > 1 {
		if _, err := s.Relay.CardMany(ctx, tenantID, ids); err == nil {
			return len(ids), errors.Join(errs...)
		}
	}
	for _, id := range ids {
		_, err := s.Relay.Card(ctx, tenantID, id)
		errs = append(errs, err)
	}
	return len(ids), errors.Join(errs...)
}
