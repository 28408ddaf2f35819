package poll

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// fleet has one hook, whose polls each take the same time.
type fleet struct {
	t     *testing.T
	store trigger.Store
	hook  *trigger.Hook
	takes time.Duration
	rest  time.Duration
	turns atomic.Int64
}

func newFleet(t *testing.T, takes time.Duration) *fleet {
	t.Helper()
	f := &fleet{t: t, store: boardmem.New(), takes: takes}
	f.hook = &trigger.Hook{TenantID: "acme", ID: "h~1", Revision: 1, Token: "sealed", HookSpec: trigger.HookSpec{Provider: "github"}}
	require.NoError(t, f.store.Hooks().Save(t.Context(), f.hook))
	return f
}

// replica is a replica's view of the store.
type replica struct {
	trigger.Store
	// cut makes saves fail, and loseNext loses the response to the next one.
	cut, loseNext atomic.Bool
}

type faultyStates struct {
	trigger.Table[trigger.HookState]
	of *replica
}

func (r *replica) HookStates() trigger.Table[trigger.HookState] {
	return faultyStates{r.Store.HookStates(), r}
}

func (s faultyStates) Save(ctx context.Context, state *trigger.HookState) error {
	if s.of.cut.Load() {
		return errors.New("no connection")
	}
	err := s.Table.Save(ctx, state)
	if s.of.loseNext.Swap(false) {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func (f *fleet) start(name string, preferred bool) *replica {
	r := &replica{Store: f.store}
	poller := func(ctx context.Context, turn *Turn) error {
		f.turns.Add(1)
		turn.Rest = f.rest
		return retry.Sleep(ctx, f.takes)
	}
	s := New(Params{Store: r, Name: name, Fast: FastDefault, Prefers: func(string) bool { return preferred }, Own: map[string]Poller{"github": poller}})
	require.NoError(f.t, s.Start(f.t.Context()))
	f.t.Cleanup(s.Stop)
	synctest.Wait()
	return r
}

func (f *fleet) troubles() string {
	troubles, err := ops.HookTroubles(f.t.Context(), f.store, []trigger.Hook{*f.hook})
	require.NoError(f.t, err)
	if len(troubles) == 0 {
		return ""
	}
	return troubles[0].Cause
}

func TestADeadReplicaIsReplacedInSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, time.Minute)
		dying := f.start("first", true)
		require.Empty(t, f.troubles())
		for n := range 8 {
			dying.cut.Store(true)
			dying = f.start(strconv.Itoa(n), false)
			time.Sleep(8*time.Second + 100*time.Millisecond)
			require.EqualValues(t, n+2, f.turns.Load())
		}
		require.Contains(t, f.troubles(), " late", "no poll has ended")
		time.Sleep(time.Minute)
		require.Empty(t, f.troubles())
	})
}

func TestALostResponseEndsNoLease(t *testing.T) {
	t.Parallel()
	for _, takes := range []time.Duration{3 * time.Second, time.Minute} { // the next write is the turn's own, or an extension
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t, takes)
			f.start("first", true).loseNext.Store(true)
			f.start("second", false)
			time.Sleep(max(takes+time.Second, FastDefault-time.Second))
			require.EqualValues(t, 1, f.turns.Load())
		})
	}
}

func TestALongLeaseEndsWhenItsReplicaIsSilent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		state, err := State(t.Context(), f.store, f.hook)
		require.NoError(t, err)
		renew := func() { // as version 0.4.0 does
			state.Revision++
			state.At = time.Now()
			state.Follow.By = "released"
			state.Follow.Until = state.At.Add(3 * time.Minute)
			require.NoError(t, f.store.HookStates().Save(t.Context(), state))
		}
		renew()
		f.start("new", false)
		for range 3 {
			time.Sleep(15 * time.Second)
			renew()
		}
		time.Sleep(21 * time.Second)
		require.EqualValues(t, 1, f.turns.Load())
	})
}

func TestPollingResumesSoonAfterTheStoreFails(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, time.Second)
		r := f.start("only", true)
		r.cut.Store(true)
		time.Sleep(20 * time.Second)
		r.cut.Store(false)
		time.Sleep(9 * time.Second)
		require.EqualValues(t, 2, f.turns.Load())
	})
}

func TestALowLimitIsNamed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 0)
		f.rest = 2 * time.Minute
		f.start("only", true)
		time.Sleep(5*time.Minute + 50*time.Second)
		require.EqualValues(t, 3, f.turns.Load())
		require.Equal(t, "GitHub's rate limit is low, so polling is slower until it resets", f.troubles())
	})
}
