package board

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// SweepEveryDefault is how often a sweeper looks for pending events.
	SweepEveryDefault = 2 * time.Second
	// SweepAfterDefault is the age from which pending events are relayed by a sweeper.
	SweepAfterDefault = 5 * time.Second
	sweepPage         = 100
	sweepParallel     = 16
)

// sweepAfter leaves a card to its writer for longer than the relay (relayWait) and the cleanup take.
var sweepAfter = batch.Limit{Commands: 50, Min: SweepAfterDefault, Max: 25 * time.Second}

// Sweeper relays events that a crash left pending on cards (E3, nothing is lost).
// Any number of sweepers may run: each moves a card's mark forward by a conditional
// write before it relays, so two of them don't work on the same card.
type Sweeper struct {
	*loop.Loop

	Cards tracker.CardStore
	Relay *Relay
	Clock trigger.Clock
	After time.Duration // how old a mark must be; if 0, SweepAfterDefault, or more on a slow database

	parallel int // concurrent calls of one step; 1 if 0
}

// NewSweeper returns a sweeper for the board's cards. Nothing runs before Start.
func NewSweeper(b *Board) *Sweeper {
	s := &Sweeper{Cards: b.Cards, Relay: b.Relay, Clock: b.Clock, parallel: sweepParallel}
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
	search, _ := shards.AllowPartial(ctx)
	for {
		now := s.Clock.Now()
		page, err := s.Cards.CardsPending(search, now.Add(-cmp.Or(s.After, sweepAfter.On(storeports.Timed(s.Cards)))), sweepPage)
		if err != nil {
			return swept, err
		}
		mine := make([]bool, len(page))
		touchErr := s.each(len(page), func(i int) (err error) {
			mine[i], err = s.Cards.CardPendingTouch(ctx, page[i], now)
			return err
		})
		ids := make(map[string][]string) // by tenant
		for i, p := range page {
			if mine[i] {
				ids[p.TenantID] = append(ids[p.TenantID], p.CardID)
				swept++
			}
		}
		tenants := slices.Sorted(maps.Keys(ids))
		relayErr := s.each(len(tenants), func(i int) error { return s.relay(ctx, tenants[i], ids[tenants[i]]) })
		if err := errors.Join(touchErr, relayErr); err != nil || len(page) < sweepPage {
			return swept, err
		}
	}
}

// relay relays cards of one tenant together, because an overload leaves many. If that fails, it relays
// each by itself, so that a damaged card blocks no other.
func (s *Sweeper) relay(ctx context.Context, tenantID string, ids []string) error {
	if _, err := s.Relay.CardMany(ctx, tenantID, ids); err == nil || len(ids) == 1 {
		return err
	}
	return s.each(len(ids), func(i int) error {
		_, err := s.Relay.Card(ctx, tenantID, ids[i])
		return err
	})
}

// each calls f concurrently for all numbers below n. A failover leaves many cards just when the
// database is slowest: one after the other, a page could take minutes.
func (s *Sweeper) each(n int, f func(i int) error) error {
	var calls sync.WaitGroup
	errs := make([]error, n)
	slots := make(chan struct{}, max(1, s.parallel))
	for i := range n {
		slots <- struct{}{}
		calls.Go(func() {
			errs[i] = task.Run(nil, func() error { return f(i) })
			<-slots
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}
