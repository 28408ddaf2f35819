package scenarios_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readsTogether has all replicas read before one of them goes on.
type readsTogether struct {
	trigger.Store

	mu  sync.Mutex
	all *sync.WaitGroup
}

func (s *readsTogether) Fleet() trigger.Table[trigger.Fleet] {
	return intercept.Table(s.Store.Fleet(), func(_ context.Context, call, _ string, do func() error) error {
		err := do()
		s.mu.Lock()
		all := s.all
		s.mu.Unlock()
		if call == "Get" && all != nil {
			all.Done()
			all.Wait()
		}
		return err
	})
}

func (s *readsTogether) next(all *sync.WaitGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = all
}

// TestFleet_ReplicasCountOnce has replicas look, each of which believes to be the preferred
// one: one of them counts in a period, and all of them know what it found.
func TestFleet_ReplicasCountOnce(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	clock := &stepClock{now: b.Real.Now()}
	b.Materialize(t, enginetest.LaneRow(1, trigger.StateFailed, "bot:bot1", clock.now))
	for _, p := range []trigger.Pause{{TenantID: "t1"}, {TenantID: "t2"}, {TenantID: "t1", BotID: "b"}} {
		p.Revision = 1
		require.NoError(t, b.Real.Pauses().Save(ctx, &p))
	}
	var all []*maintenance.FleetWatch
	store := &readsTogether{Store: b.Real}
	for _, name := range []string{"r1", "r2", "r3"} {
		all = append(all, &maintenance.FleetWatch{Store: store, Clock: clock, Name: name, Every: 10 * time.Second})
	}
	look := func() {
		var looks, reads sync.WaitGroup
		reads.Add(len(all))
		store.next(&reads)
		for _, w := range all {
			looks.Go(func() { _ = w.Look(context.WithoutCancel(ctx)) })
		}
		looks.Wait()
	}
	counted := func() (n int64) {
		for _, w := range all {
			n += w.Counted()
		}
		return n
	}
	look()
	require.EqualValues(t, 1, counted())
	clock.add(5 * time.Second)
	look()
	require.EqualValues(t, 1, counted(), "the period is not over")
	for _, w := range all {
		n, age := w.Latest()
		require.NotNil(t, n)
		require.EqualValues(t, 1, n.Effects[trigger.FleetFailed])
		require.Equal(t, map[string]int64{trigger.PauseOfFleet: 0, trigger.PauseOfTenant: 2, trigger.PauseOfBot: 1}, n.Pauses)
		require.Equal(t, 5*time.Second, age)
	}
	clock.add(5 * time.Second)
	look()
	require.EqualValues(t, 2, counted())

	// Others step in only when the preferred one is late.
	other := &maintenance.FleetWatch{Store: b.Real, Clock: clock, Name: "r4", Every: 10 * time.Second, Prefers: func(string) bool { return false }}
	clock.add(20 * time.Second)
	require.NoError(t, other.Look(ctx))
	require.Zero(t, other.Counted())
	clock.add(10 * time.Second)
	require.NoError(t, other.Look(ctx))
	require.EqualValues(t, 1, other.Counted())
}

// slowCount calls during while it counts.
type slowCount struct {
	trigger.Store
	during func()
}

func (s slowCount) FleetCount(ctx context.Context, now time.Time, pauses []trigger.Pause, most int) (trigger.FleetNumbers, error) {
	n, err := s.Store.FleetCount(ctx, now, pauses, most)
	s.during()
	return n, err
}

// TestFleet_LateNumbersAreNotSaved has a replica count for so long that another one takes
// the next turn.
func TestFleet_LateNumbersAreNotSaved(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	clock := &stepClock{now: b.Real.Now()}
	next := &maintenance.FleetWatch{Store: b.Real, Clock: clock, Name: "next", Every: 10 * time.Second}
	late := &maintenance.FleetWatch{Clock: clock, Name: "late", Every: 10 * time.Second, Store: slowCount{b.Real, func() {
		clock.add(10 * time.Second)
		require.NoError(t, next.Look(ctx))
	}}}
	require.NoError(t, late.Look(ctx))
	require.EqualValues(t, 1, next.Counted())
	have, err := b.Real.Fleet().Get(ctx, "", trigger.FleetID)
	require.NoError(t, err)
	require.Equal(t, "next", have.TakenBy)
	require.Equal(t, clock.Now(), have.CountedAt)
}

// stepClock goes on when it is told to.
type stepClock struct {
	mu  sync.Mutex
	now time.Time
}

func (c *stepClock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *stepClock) add(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}
