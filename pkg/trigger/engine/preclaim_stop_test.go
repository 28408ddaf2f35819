package engine

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW10_AStopDoesNotWaitForRoom: a preclaim that waits for room ends immediately when
// the worker stops, even if the tail still runs.
func TestW10_AStopDoesNotWaitForRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, lane := quickLane()
		s.queued = queueMax
		loop, stop := context.WithCancel(t.Context())
		w := &EffectWorker{Name: "w", Clock: wallClock{}, Epochs: noEpochs{}, slots: s}
		_, err := w.bots.get(lane, func() (*trigger.Bot, error) { return &trigger.Bot{}, nil }) // no limit
		require.NoError(t, err)
		run := &workerRun{loop: loop, attempts: t.Context()}
		run.pauses.Store(&pauseSet{read: time.Now(), at: time.Now()})
		w.running.Store(run)
		rows := rowsOf(lane, 100)
		for i := range rows {
			rows[i].State = trigger.StatePending
		}
		time.AfterFunc(time.Millisecond, func() {
			stop()
			run.close()
		})
		began := time.Now()
		b, _ := w.preclaim(t.Context(), rows)
		require.Equal(t, time.Millisecond, time.Since(began))
		require.NotNil(t, b)
		b.run.leave()
	})
}

type wallClock struct{}

func (wallClock) Now() time.Time { return time.Now() }

type noEpochs struct{}

func (noEpochs) Epoch() int64 { return 0 }

func (noEpochs) ClockSync(context.Context) error { return nil }
