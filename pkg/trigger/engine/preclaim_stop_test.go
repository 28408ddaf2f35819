package engine

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW10_AStopDoesNotWaitForRoom: a preclaim that waits for room ends immediately when
// the worker stops, even if the tail still runs.
func TestW10_AStopDoesNotWaitForRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool := admission.NewPool(64, time.Second, time.Minute)
		lane := rows.Lane{TenantID: "acme", Name: "bot"}
		for range 100 {
			pool.RecordDuration(lane, time.Millisecond)
		}
		for range 2 { // fill the queue
			pool.Release(admission.Reservation{Lane: lane, Slots: pool.Reserve(lane, 1, true).Slots})
		}
		loop, stop := context.WithCancel(t.Context())
		w := &EffectWorker{Name: "w", Clock: wallClock{}, Epochs: noEpochs{}, Evaluator: &Evaluator{Config: boardmem.New()}, pool: pool}
		_, err := w.bots.Read(lane, recentFor, recentMax, func() (*trigger.Bot, error) { return &trigger.Bot{}, nil }) // no limit
		require.NoError(t, err)
		run := &workerRun{loop: loop, attempts: t.Context(), gate: w.newGate(t.Context())}
		run.gate.SetPauses(nil, time.Now())
		w.running.Store(run)
		fresh := slices.Repeat([]trigger.Effect{{TenantID: lane.TenantID, Lane: lane.Name, State: trigger.StatePending}}, 100)
		time.AfterFunc(time.Millisecond, func() {
			stop()
			run.close()
		})
		began := time.Now()
		b, _ := w.preclaim(t.Context(), fresh, nil)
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
