package enginetest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// abandon has a replica claim all due rows of a bot and die.
func (r *Replica) abandon(t *testing.T, tenantID, bot string) []trigger.Effect {
	t.Helper()
	now := r.Store.Now()
	rows, err := r.Store.EffectClaim(t.Context(), trigger.ClaimParams{
		TenantID: tenantID, Lane: trigger.LaneBot(bot), Worker: "dead", ClaimID: "dead-" + bot, Now: now, LeaseEnd: now.Add(engine.LeaseDefault), Limit: 1000,
	})
	require.NoError(t, err)
	require.NotEmpty(t, rows)
	return rows
}

// A replica dies with rows of an unsafe bot that it had claimed and not begun.
// Nothing was sent for them, so another replica launches them (W8).
func TestW8_RowsThatWereNeverSentAreLaunchedAfterACrash(t *testing.T) {
	launched := make(chan string, 100)
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		launched <- r.Key
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{
			TenantID: Tenant, ID: "bot", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplayUnsafe}, Secret: "s", Revision: 1, UpdatedAt: r.Store.Now(),
		}))
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		time.Sleep(time.Second)
		for i := range 20 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		require.Len(t, r.abandon(t, Tenant, "bot"), 20)
		r.StartCore(t)
		Pass(time.Hour)
		require.Len(t, launched, 20)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.StateDone, row.State)
		}
	})
}

// A replica dies with 24 rows in flight of a healthy bot that takes 10 s. Another
// one takes them over slowly at first, and then faster and faster (W4).
func TestW4_TakeoverStartsSlowlyAndDoubles(t *testing.T) {
	var mu sync.Mutex
	var began []time.Time
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		began = append(began, time.Now())
		mu.Unlock()
		time.Sleep(10 * time.Second)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 24 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		require.Len(t, r.abandon(t, Tenant, "bot"), 24)
		time.Sleep(engine.LeaseDefault)
		r.StartCore(t)
		Pass(20 * time.Second)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.StateDone, row.State)
		}
		within := func(d time.Duration) (n int) {
			for _, at := range began {
				if at.Sub(began[0]) < d {
					n++
				}
			}
			return n
		}
		require.Equal(t, []int{1, 3, 7, 15}, []int{within(time.Second), within(2 * time.Second), within(3 * time.Second), within(4 * time.Second)})
	})
}

// A bot refuses rows twice, and then their replica dies. They have lost one lease
// and not three, so they are taken over together (W4).
func TestW4_RefusedRowsAreNoSuspects(t *testing.T) {
	var mu sync.Mutex
	var began []time.Time
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		began = append(began, time.Now())
		mu.Unlock()
		time.Sleep(10 * time.Second)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 24 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		for range 2 {
			now := r.Store.Now()
			var refused []trigger.Settle
			for _, row := range r.abandon(t, Tenant, "bot") {
				refused = append(refused, trigger.Settle{
					Fence: row.Fence(), At: now, To: trigger.StatePending, NotBefore: now,
					Error: &trigger.AttemptError{At: now, Attempt: row.Attempts, Message: "503"},
				})
			}
			_, err := r.Store.EffectSettleMany(t.Context(), refused)
			require.NoError(t, err)
		}
		r.abandon(t, Tenant, "bot")
		time.Sleep(engine.LeaseDefault)
		r.StartCore(t)
		Pass(time.Hour)
		require.Len(t, began, 24)
		require.Less(t, began[23].Sub(began[0]), 10*time.Second)
	})
}

// mortal is a store that a replica is cut off from when it dies.
type mortal struct {
	trigger.Store
	dead atomic.Bool
}

func (m *mortal) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	if m.dead.Load() {
		return nil, errDead
	}
	return m.Store.LanesDue(ctx, now, limit)
}

func (m *mortal) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	if m.dead.Load() {
		return nil, errDead
	}
	return m.Store.EffectReclaim(ctx, p)
}

func (m *mortal) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	if m.dead.Load() {
		return nil, errDead
	}
	return m.Store.EffectClaim(ctx, p)
}

func (m *mortal) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if m.dead.Load() {
		return nil, errDead
	}
	return m.Store.EffectSettleMany(ctx, settles)
}

// One row kills each replica that tries it, as soon as it is sent or while it waits
// for its bot. It is given up in the end, and the rows beside it lose few attempts (W4).
func TestW4_ARowThatKillsCostsItsNeighboursFewAttempts(t *testing.T) {
	tier.Slow(t)
	t.Run("immediately", func(t *testing.T) { rowThatKills(t, 0, 100*time.Millisecond, 8) })
	t.Run("late", func(t *testing.T) { rowThatKills(t, 3*time.Second, 5*time.Second, 32) })
}

func rowThatKills(t *testing.T, after, takes time.Duration, most int) {
	t.Helper()
	Virtual(t, nil, func(t *testing.T, _ *Replica) {
		store := boardmem.New()
		const rows = 60
		died := make(chan struct{}, 1)
		spawn := func(name string) *Replica {
			m := &mortal{Store: store}
			return NewReplica(m, name, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
				if strings.HasPrefix(r.EffectID, trigger.EventID(Tenant, 30)) {
					time.Sleep(after)
					if !m.dead.Swap(true) {
						died <- struct{}{}
					}
				}
				time.Sleep(takes)
				return trigger.Launched{}, ctx.Err()
			})
		}
		r := spawn("first")
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range rows {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		require.Len(t, r.abandon(t, Tenant, "bot"), rows)
		for n := 1; n < trigger.LostMax; n++ {
			r.StartCore(t)
			<-died
			r = spawn(fmt.Sprint("after-", n))
		}
		r.StartCore(t)
		Pass(time.Hour)
		lost := 0
		for _, row := range r.Rows(t, Tenant) {
			if row.EventSeq == 30 {
				require.Equal(t, []any{trigger.StateFailed, trigger.ReasonLeaseExhausted}, []any{row.State, row.Reason})
				continue
			}
			require.Equal(t, trigger.StateDone, row.State, row.ID)
			require.LessOrEqual(t, row.Attempts, 3, row.ID)
			if row.Attempts == 3 {
				lost++
			}
		}
		require.Less(t, lost, most)
	})
}

// sleeper is the store of a replica whose machine sleeps: its clock does not count
// the time, and is behind until it is measured again.
type sleeper struct {
	trigger.Store
	behind, epoch atomic.Int64
	tired         atomic.Bool
}

func (s *sleeper) sleep() {
	s.behind.Store(int64(10 * time.Minute))
	s.epoch.Add(1)
}

func (s *sleeper) Now() time.Time { return s.Store.Now().Add(-time.Duration(s.behind.Load())) }

func (s *sleeper) Epoch() int64 { return s.epoch.Load() }

func (s *sleeper) ClockSync(context.Context) error {
	if s.behind.Swap(0) != 0 {
		s.epoch.Add(1)
	}
	return nil
}

func (s *sleeper) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	lanes, err := s.Store.LanesDue(ctx, now, limit)
	if s.tired.Swap(false) {
		s.sleep()
	}
	return lanes, err
}

// A machine sleeps for ten minutes. The leases of what its replica takes when it
// wakes have not run out yet, so no other replica launches it, too (W1, W11).
func TestW1_AMachineThatSleptDoesNotLaunchTwice(t *testing.T) {
	var mu sync.Mutex
	launched := make(map[string]int)
	launch := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		launched[r.Key]++
		mu.Unlock()
		time.Sleep(500 * time.Millisecond)
		return trigger.Launched{}, nil
	}
	Virtual(t, launch, func(t *testing.T, awake *Replica) {
		machine := &sleeper{Store: awake.Store}
		slept := NewReplica(machine, "slept", launch)
		awake.Bot(t, Tenant, "bot")
		awake.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = new(int) })
		for i := range 20 {
			awake.CreateCard(t, Tenant, fmt.Sprint("due-", i), "bug")
		}
		awake.Drain(t, Tenant)
		Pass(time.Hour)
		machine.tired.Store(true) // it sleeps between reading the lanes and claiming
		slept.StartCore(t)
		Pass(100 * time.Millisecond)
		awake.StartCore(t)
		Pass(time.Minute)
		machine.sleep()
		for i := range 20 {
			slept.CreateCard(t, Tenant, fmt.Sprint("new-", i), "bug")
			Pass(50 * time.Millisecond)
		}
		Pass(time.Hour)
		require.Len(t, launched, 40)
		for key, n := range launched {
			require.Equal(t, 1, n, key)
		}
	})
}

// A replica dies with the launches that fill all slots of a bot. They are taken over as soon as those
// of a bot without slots (W4, lost leases).
func TestW4_TakeoverOfABotThatIsFull(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.SilentAfter = "9h" })
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		for i := range 10 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, Tenant)
		now := r.Store.Now()
		for i := range 10 {
			rows, err := r.Store.EffectClaim(t.Context(), trigger.ClaimParams{
				TenantID: Tenant, Lane: trigger.LaneBot("bot"), Worker: "dead", ClaimID: "dead", Now: now, LeaseEnd: now.Add(engine.LeaseDefault),
				Slot: trigger.SlotID(Tenant, "bot", i+1),
			})
			require.NoError(t, err)
			require.Len(t, rows, 1)
		}
		r.StartCore(t)
		Pass(engine.LeaseDefault + 15*time.Second)
		require.Equal(t, 10, r.Count(t, trigger.StateRunning))
	})
}
