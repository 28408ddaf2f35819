package engine_test

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestT6_IdlePollsBackOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		touchAll(t, p.Board, 1, 0)
		requirePolls := func(within time.Duration, want, delta float64) {
			t.Helper()
			p.store.take()
			time.Sleep(within)
			calls := p.store.take()
			require.InDelta(t, want, calls["HeadsDirty"], delta)
			require.InDelta(t, want, calls["LanesDue"], delta)
		}
		time.Sleep(15 * time.Second)
		requirePolls(time.Minute, 60, 1)

		touchAll(t, p.Board, 1, 0)
		synctest.Wait()
		require.EqualValues(t, 1, p.launched.Load(), "a local write waits for no poll")
		time.Sleep(time.Second)
		requirePolls(3*time.Second, 16, 5)

		time.Sleep(time.Minute)
		touchAll(t, engine.NewBoard(p.store.Store, p.Tail.Logger), 1, 0)
		time.Sleep(1100 * time.Millisecond)
		require.EqualValues(t, 2, p.launched.Load(), "the next poll finds another process's write")
	})
}

func TestT6_PollsStayAtRestDuringTheOutboxsChanges(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		touchAll(t, p.Board, 20, 0)
		time.Sleep(15 * time.Second)
		p.store.take()
		launched := p.launched.Load()
		for i := range int64(20) {
			ctx, leave := new(batch.Cohort).Join(t.Context())
			_, err := p.Board.Edit(ctx, "acme", "c"+strconv.FormatInt(i, 10), touch)
			leave()
			require.NoError(t, err)
			synctest.Wait()
			require.Equal(t, launched+i+1, p.launched.Load(), "the change waits for no poll")
			time.Sleep(time.Second)
		}
		calls := p.store.take()
		require.InDelta(t, 20, calls["HeadsDirty"], 1)
		require.InDelta(t, 20, calls["LanesDue"], 1)
	})
}

func TestT1_AReplicaAtRestReplacesAFrozenWriterASecondLater(t *testing.T) {
	t.Parallel()
	for frozen := range 2 {
		synctest.Test(t, func(t *testing.T) {
			p, replicas := startReplicas(t, 2, engine.Timing{})
			time.Sleep(time.Minute)
			writer, other := replicas[frozen], replicas[1-frozen]
			writer.store.frozen.Store(true)
			touchAll(t, writer.Board, 1, 0)
			time.Sleep(2 * time.Second)
			if !other.Members.Prefers("acme") {
				time.Sleep(2 * time.Second)
			}
			require.EqualValues(t, 1, p.launched.Load())
		})
	}
}

// restingStore combines a worker's polls, as MongoDB's store does.
type restingStore struct{ *meteredStore }

func (s restingStore) PausesAndAnyLaneDue(ctx context.Context, now time.Time) ([]trigger.Pause, bool, error) {
	pauses, pausesErr := s.Pauses().List(ctx, "")
	lanes, lanesErr := s.Store.LanesDue(ctx, now, 1)
	return pauses, len(lanes) > 0, errors.Join(pausesErr, lanesErr)
}

func TestW9_AWorkerAtRestSeesPausesAndDueLanes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := startWholePath(t)
		p.Stop()
		e := engine.New(engine.Params{Store: restingStore{p.store}, Launcher: p, Name: "resting"})
		require.NoError(t, e.Start(t.Context()))
		defer e.Stop()
		touchAll(t, e.Board, 1, 0)
		time.Sleep(15 * time.Second)
		p.store.take()
		time.Sleep(time.Minute)
		require.Zero(t, p.store.take()["LanesDue"])
		touchAll(t, e.Board, 1, 0)
		synctest.Wait()
		require.EqualValues(t, 1, e.Worker.Preclaimed(), "which needs fresh pauses")

		time.Sleep(time.Minute)
		pause := &trigger.Pause{TenantID: "acme", Revision: 1, Until: p.store.Now().Add(time.Minute)}
		require.NoError(t, p.store.Pauses().Save(t.Context(), pause))
		time.Sleep(1100 * time.Millisecond)
		touchAll(t, e.Board, 1, 0)
		time.Sleep(58 * time.Second)
		require.EqualValues(t, 1, p.launched.Load())
		time.Sleep(2 * time.Second)
		require.EqualValues(t, 2, p.launched.Load())
	})
}
