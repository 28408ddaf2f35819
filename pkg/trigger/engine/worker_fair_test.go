package engine_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// expire gives the lane's due rows expired leases, as of a worker that died.
func (b *bundle) expire(t *testing.T, tenant, bot string, n int) {
	t.Helper()
	now := b.store.Now()
	rows, err := b.store.EffectClaim(t.Context(), trigger.ClaimParams{
		TenantID: tenant, Lane: trigger.LaneBot(bot), Worker: "dead", ClaimID: "dead-" + bot, Now: now, LeaseEnd: now.Add(-time.Second), Limit: n,
	})
	require.NoError(t, err)
	require.Len(t, rows, n)
}

// TestW9_AReclaimedRowThatHangsHoldsUpNoLane: a reclaimed row hangs. The other lanes,
// which are more than one round reads, are still served.
func TestW9_AReclaimedRowThatHangsHoldsUpNoLane(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, 1, func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if strings.Contains(r.Bot.URL, "hang") {
				<-ctx.Done()
				return trigger.Launched{}, ctx.Err()
			}
			return trigger.Launched{}, nil
		})
		b.worker.Grace = time.Millisecond
		b.lane(t, "aa", "hang", 2)
		b.expire(t, "aa", "hang", 2)
		const lanes = 300
		for i := range lanes {
			b.lane(t, fmt.Sprintf("t%03d", i), "fine", 1)
		}
		began := time.Now()
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		for range lanes + 1 {
			require.Equal(t, trigger.StateDone, (<-b.settles).To)
		}
		require.Less(t, time.Since(began), 5*time.Second)
	})
}

// TestW9_ATenantsOtherLaneGetsItsTurn: two lanes with a backlog take turns with a third
// lane of the same tenant.
func TestW9_ATenantsOtherLaneGetsItsTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var n atomic.Int64
		b := setup(t, 1, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if strings.Contains(r.Bot.URL, "busy") {
				time.Sleep(time.Second + time.Duration(n.Add(1)%24)*41*time.Millisecond)
			}
			return trigger.Launched{}, nil
		})
		b.worker.Grace = time.Millisecond
		b.lane(t, "loud", "busy1", 500)
		b.lane(t, "loud", "busy2", 500)
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		time.Sleep(5 * time.Second)
		b.lane(t, "loud", "third", 1)
		began := time.Now()
		for s := range b.settles {
			if strings.HasSuffix(s.EffectID, "s-third") {
				break
			}
			require.Less(t, time.Since(began), 5*time.Second)
		}
	})
}

// marking is a store that marks a lane with each claim.
type marking struct {
	*boardmem.Store
	lane trigger.LaneMark
}

func (m *marking) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	if p.Lane == m.lane.Lane {
		m.lane.Due = m.Now()
		if err := m.LaneMarkMany(ctx, []trigger.LaneMark{m.lane}); err != nil {
			return nil, err
		}
	}
	return m.Store.EffectClaim(ctx, p)
}

// TestW9_ALaneThatIsMarkedAllTheTimeTakesTurns: a lane that is marked all the time can't be
// rescheduled, and still does not go before the others each time.
func TestW9_ALaneThatIsMarkedAllTheTimeTakesTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			time.Sleep(time.Second)
			return trigger.Launched{}, nil
		})
		b.lane(t, "busy", "busy", 100)
		time.Sleep(time.Second)
		b.lane(t, "calm", "calm", 1)
		b.worker.Outbox = &marking{Store: b.store, lane: trigger.LaneMark{TenantID: "busy", Lane: trigger.LaneBot("busy")}}
		b.worker.Slots = 1
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		for n := 1; ; n++ {
			if s := <-b.settles; s.TenantID == "calm" {
				require.LessOrEqual(t, n, 5)
				break
			}
			require.Less(t, n, 50, "behind the other lane's backlog")
		}
	})
}

// TestW11_RowsThatAreDueAreClaimedAfterANewPrimary: after a change of the primary, only
// rows with expired leases wait. Pending rows of the same lane are claimed.
func TestW11_RowsThatAreDueAreClaimedAfterANewPrimary(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var e epochs
		first := true
		b := setup(t, 2, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			if first {
				first = false
				e.n.Add(1)
				return trigger.Launched{}, &trigger.LaunchError{Message: "429", RetryAfter: 5 * time.Second}
			}
			return trigger.Launched{}, nil
		})
		b.worker.Epochs, b.worker.RetryBase = &e, time.Millisecond
		b.expire(t, "acme", "bot", 1)
		require.NoError(t, b.store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: "acme", Lane: trigger.LaneBot("bot"), Due: b.store.Now()}}))
		// The row with the expired lease is not reclaimed before the primary changes.
		b.worker.Outbox = &blindReclaims{Store: b.store, e: &e}
		began := time.Now()
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		require.Equal(t, trigger.StatePending, (<-b.settles).To)
		require.Equal(t, trigger.StateDone, (<-b.settles).To)
		require.Less(t, time.Since(began), 10*time.Second)
	})
}

// blindReclaims finds nothing to reclaim under the first primary.
type blindReclaims struct {
	*boardmem.Store
	e *epochs
}

func (s *blindReclaims) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	if s.e.Epoch() == 0 {
		return nil, nil
	}
	return s.Store.EffectReclaim(ctx, p)
}

// electing is a store whose primary changes once, right after the lanes were read.
type electing struct {
	*boardmem.Store
	e *epochs
}

func (s *electing) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	defer s.e.n.Store(1)
	return s.Store.LanesDue(ctx, now, limit)
}

// TestW11_NothingIsReclaimedWhenThePrimaryChangesWithinARound: the lease would be
// compared with the clock of the new primary.
func TestW11_NothingIsReclaimedWhenThePrimaryChangesWithinARound(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var e epochs
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil })
		b.expire(t, "acme", "bot", 1)
		b.worker.Epochs, b.worker.Lanes = &e, &electing{Store: b.store, e: &e}
		began := time.Now()
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		require.Equal(t, trigger.StateDone, (<-b.settles).To)
		require.GreaterOrEqual(t, time.Since(began), engine.LeaseDefault)
	})
}

// resuming is a store that resumes a bot once, right before the due lanes are read.
type resuming struct {
	*boardmem.Store
	once sync.Once
	do   func()
}

func (s *resuming) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	s.once.Do(s.do)
	return s.Store.LanesDue(ctx, now, limit)
}

// TestW9_ResumeIsNotLostOnAWorkerThatSawThePause: a worker that still remembers the pause
// reads the mark of the resume. It must not take the lane off the list.
func TestW9_ResumeIsNotLostOnAWorkerThatSawThePause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil })
		require.NoError(t, b.store.Pauses().Save(t.Context(), &trigger.Pause{Revision: 1, TenantID: "acme", BotID: "bot", By: "mona", At: b.store.Now()}))
		b.worker.Lanes = &resuming{Store: b.store, do: func() {
			require.NoError(t, b.store.Pauses().Delete(t.Context(), "", "acme/bot", 1))
			require.NoError(t, b.store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: "acme", Lane: trigger.LaneBot("bot"), Due: b.store.Now()}}))
		}}
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		select {
		case s := <-b.settles:
			require.Equal(t, trigger.StateDone, s.To)
		case <-time.After(time.Minute):
			t.Fatal("put off with nobody left to mark it")
		}
	})
}

// behind is a store whose first two reads of rows are answered by a server that does not
// have the rows yet. At the second read another server becomes the primary.
type behind struct {
	*boardmem.Store
	e *epochs
}

func (s *behind) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	if s.e.Epoch() == 0 {
		return nil, nil
	}
	return s.Store.EffectClaim(ctx, p)
}

func (s *behind) EffectNextDue(ctx context.Context, tenantID, lane string) (time.Time, bool, error) {
	if s.e.n.CompareAndSwap(0, 1) {
		return time.Time{}, false, nil
	}
	return s.Store.EffectNextDue(ctx, tenantID, lane)
}

// TestW11_ALaneIsNotClearedByWhatTwoPrimariesSaid: a lane is not rescheduled if it was
// read from one primary and its rows from another.
func TestW11_ALaneIsNotClearedByWhatTwoPrimariesSaid(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var e epochs
		b := setup(t, 1, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil })
		b.worker.Epochs, b.worker.Outbox = &e, &behind{Store: b.store, e: &e}
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		select {
		case s := <-b.settles:
			require.Equal(t, trigger.StateDone, s.To)
		case <-time.After(time.Minute):
			t.Fatal("the lane was cleared")
		}
	})
}

// TestW9_LanesThatWaitDoNotFillThePage: more lanes wait for their bots than one round
// reads. A lane that becomes due later is still served.
func TestW9_LanesThatWaitDoNotFillThePage(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const lanes = 200
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, 1, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if strings.Contains(r.Bot.URL, "fine") {
				return trigger.Launched{}, nil
			}
			return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
		})
		b.worker.RetryBase = 10 * time.Minute
		for i := range lanes {
			b.lane(t, fmt.Sprintf("t%03d", i), "down", 20)
		}
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		for failed := 0; failed < 10*lanes; {
			if s := <-b.settles; s.Error != nil {
				failed++
			}
		}
		time.Sleep(time.Second)
		b.lane(t, "quiet", "fine", 1)
		began := time.Now()
		for s := range b.settles {
			if s.TenantID == "quiet" {
				break
			}
		}
		require.Less(t, time.Since(began), 2*time.Second)
	})
}

// refusing is a store that fails all settles of one lane's rows.
type refusing struct {
	*boardmem.Store
	tenant string
}

func (s *refusing) EffectSettleMany(ctx context.Context, settles []trigger.Settle) ([]bool, error) {
	if slices.ContainsFunc(settles, func(st trigger.Settle) bool { return st.TenantID == s.tenant }) {
		return nil, errors.New("document too large")
	}
	return s.Store.EffectSettleMany(ctx, settles)
}

// TestW9_ASettleThatIsNeverTakenGivesItsSlotBack: a settle that always fails is given up.
func TestW9_ASettleThatIsNeverTakenGivesItsSlotBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := make(chan struct{}, 10)
		b := setup(t, 1, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			if strings.Contains(r.Bot.URL, "never") {
				began <- struct{}{}
			}
			return trigger.Launched{}, nil
		})
		b.worker.Slots, b.worker.Outbox = 1, &refusing{Store: b.store, tenant: "never"}
		require.NoError(t, b.worker.Start(t.Context()))
		defer b.worker.Stop()
		<-b.settles // the row of setup
		b.lane(t, "never", "never", 1)
		<-began
		b.lane(t, "quiet", "fine", 1)
		select {
		case s := <-b.settles:
			require.Equal(t, "quiet", s.TenantID)
		case <-time.After(3 * engine.LeaseDefault):
			t.Fatal("the slot is lost")
		}
	})
}
