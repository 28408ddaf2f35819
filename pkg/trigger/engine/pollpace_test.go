package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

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
