package enginetest

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

var errNoPrimary = errors.New("there is no primary")

// electing is a store whose primary fails right after one call has taken effect. Its rows and lanes are
// unavailable until the election, which changes the epoch.
type electing struct {
	*boardmem.Store

	mu      sync.Mutex
	after   string // the call, as named below
	lasts   time.Duration
	elected time.Time // zero before the failure
}

func (s *electing) failAfter(call string, lasts time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.after = call
	s.lasts = lasts
}

func (s *electing) election() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.elected
}

func (s *electing) down() bool { return time.Now().Before(s.election()) }

// did begins the failure if this is its call, and reports whether it did.
func (s *electing) did(call string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	begins := call == s.after && s.elected.IsZero()
	if begins {
		s.elected = time.Now().Add(s.lasts)
	}
	return begins
}

func unlessDown[T any](s *electing, call func() (T, error)) (zero T, err error) {
	if s.down() {
		return zero, errNoPrimary
	}
	return call()
}

func (s *electing) Epoch() int64 {
	if s.election().IsZero() || s.down() {
		return 1
	}
	return 2
}

func (s *electing) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	refs, err := unlessDown(s, func() ([]trigger.EffectRef, error) { return s.Store.EffectMaterialize(ctx, tenantID, rows) })
	if len(refs) > 0 && refs[0].State == trigger.StateClaimed && s.did("preclaim") {
		return nil, errNoPrimary
	}
	return refs, err
}

func (s *electing) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := unlessDown(s, func() ([]trigger.Effect, error) { return s.Store.EffectClaim(ctx, p) })
	switch {
	case len(rows) == 0:
	case s.did("claim"):
		return nil, errNoPrimary
	case s.did("partly seen claim"):
		return rows[:1], errNoPrimary
	default:
		s.did("seen claim")
	}
	return rows, err
}

func (s *electing) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	row, err := unlessDown(s, func() (*trigger.Effect, error) { return s.Store.EffectReclaim(ctx, p) })
	if row != nil && s.did("reclaim") {
		return nil, errNoPrimary
	}
	return row, err
}

func (s *electing) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	applied, err := unlessDown(s, func() ([]bool, error) { return s.Store.EffectSettleMany(ctx, settles) })
	if settles[0].To != trigger.StatePending {
		s.did("settle")
	}
	return applied, err
}

func (s *electing) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	return unlessDown(s, func() ([]trigger.Effect, error) { return s.Store.EffectList(ctx, q) })
}

func (s *electing) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	_, err := unlessDown(s, func() (bool, error) { return true, s.Store.LaneMarkMany(ctx, marks) })
	return err
}

// pending stores launches of bot for two cards, before the replica starts.
func pending(t *testing.T, r *Replica, with ...func(*trigger.Subscription)) {
	t.Helper()
	r.Subscribe(t, Tenant, "s1", "bot", "bug", with...)
	r.CreateCard(t, Tenant, "c1", "bug")
	r.CreateCard(t, Tenant, "c2", "bug")
	r.Drain(t, Tenant)
}

// Whatever write a failover interrupts, the launches of a healthy replica go out once, soon after the election.
func TestW4_AFailoverDelaysNoLaunchByALease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	claims := func(t *testing.T, r *Replica, fail func()) {
		pending(t, r)
		fail()
		r.StartCore(t)
	}
	for _, c := range []struct {
		name, after string
		want        map[string]int
		story       func(t *testing.T, r *Replica, fail func())
	}{
		{"a claim", "claim", map[string]int{"s1": 2}, claims},
		{"a claim of which one row is seen", "partly seen claim", map[string]int{"s1": 2}, claims},
		{"a claim of a slot", "claim", map[string]int{"s1": 2}, func(t *testing.T, r *Replica, fail func()) {
			r.ReportingBot(t, "limited", func(b *trigger.BotSpec) { b.RunningMax = 2 })
			pending(t, r, func(s *trigger.Subscription) { s.BotID = "limited" })
			fail()
			r.StartCore(t)
		}},
		{"a preclaim", "preclaim", map[string]int{"s1": 1}, func(t *testing.T, r *Replica, fail func()) {
			r.Subscribe(t, Tenant, "s1", "bot", "bug")
			r.StartCore(t)
			Pass(time.Second)
			fail()
			r.CreateCard(t, Tenant, "c1", "bug")
		}},
		{"a takeover", "reclaim", map[string]int{"s1": 1}, func(t *testing.T, r *Replica, fail func()) {
			r.Subscribe(t, Tenant, "s1", "bot", "bug")
			r.CreateCard(t, Tenant, "c1", "bug")
			r.Drain(t, Tenant)
			r.abandon(t, Tenant, "bot")
			Pass(engine.LeaseDefault)
			fail()
			r.StartCore(t)
		}},
		{"the attempt at an old launch", "seen claim", map[string]int{"s1": 2}, func(t *testing.T, r *Replica, fail func()) {
			pending(t, r, ConsumesLabel)
			Pass(30 * time.Minute)
			fail()
			r.StartCore(t)
		}},
		{"the end of a better-ranked launch", "settle", map[string]int{"second": 1}, func(t *testing.T, r *Replica, fail func()) {
			r.Bot(t, Tenant, "away")
			r.Subscribe(t, Tenant, "first", "away", ShipIt, ConsumesLabel)
			r.Subscribe(t, Tenant, "second", "bot", ShipIt, ConsumesLabel, Ranked(1))
			resume := r.paused(t, "away")
			r.StartCore(t)
			r.CreateCard(t, Tenant, "c", ShipIt)
			Pass(10 * time.Second)
			require.NoError(t, r.Store.Bots().Delete(t.Context(), Tenant, "away", 1))
			fail()
			resume()
		}},
	} {
		for _, lasts := range []time.Duration{12 * time.Second, 150 * time.Second} {
			t.Run(c.name+"/"+lasts.String(), func(t *testing.T) {
				tier.SoakUnless(t, lasts < time.Minute || c.name == "a claim")
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					store := &electing{Store: boardmem.New()}
					launched := &launchCounts{}
					r := NewReplica(store, "r1", launched.bots)
					r.Bot(t, Tenant, "bot")
					c.story(t, r, func() { store.failAfter(c.after, lasts) })
					Pass(10 * time.Second)
					require.True(t, store.down(), "the primary has failed")
					Pass(time.Until(store.election()) + 15*time.Second)
					launched.require(t, c.want)
					Pass(3 * engine.LeaseDefault)
					launched.require(t, c.want)
				})
			})
		}
	}
}

// A worker repeats its fetch after a failover, before the replica has measured the new primary's clock.
func TestW4_ARepeatedFetchSurvivesAFailover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &electing{Store: boardmem.New()}
		r := NewReplica(store, "r1", AcceptsAll)
		bot := &trigger.Bot{TenantID: Tenant, ID: "bot", Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}
		require.NoError(t, store.Bots().Save(t.Context(), bot))
		pending(t, r)
		r.StartCore(t)
		Pass(time.Second)
		store.failAfter("claim", 12*time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		defer cancel()
		fetch := engine.Fetch{ID: "f1", Instance: "laptop", Max: 1}
		_, err := r.Worker.Fetch(ctx, bot, fetch)
		require.ErrorIs(t, err, errNoPrimary)
		time.Sleep(time.Until(store.election()))
		got, err := r.Worker.Fetch(ctx, bot, fetch)
		require.NoError(t, err)
		require.Len(t, got, 1)
		require.Equal(t, 1, r.Count(t, trigger.StateClaimed), "it gets the launch that it had claimed, not another one")
	})
}
