package enginetest

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// meter keeps what it observes.
type meter struct {
	mu     sync.Mutex
	values []float64
}

func (m *meter) Observe(v float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values = append(m.values, v)
}

func (m *meter) all() []float64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]float64(nil), m.values...)
}

func sum(list []float64) (total float64) {
	for _, v := range list {
		total += v
	}
	return total
}

// TestMeters_OfATail: what a tail counts is what it has moved the cursor past, once.
func TestMeters_OfATail(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "x.x")
	huge := b.LateEvent(4)
	huge.Source, huge.Payload = trigger.SourceCustom, `"`+strings.Repeat("x", engine.EventMaxBytes)+`"`
	_, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{huge}))
	b.Drain(t)
	require.EqualValues(t, 1, b.Tail.Drained())
	require.Zero(t, b.Tail.HolesClosed())
	b.Pass(trigger.HoleWaitDefault + time.Second)
	b.Drain(t)
	require.EqualValues(t, 1, b.Tail.HolesClosed())
	require.EqualValues(t, 4, b.Tail.Drained())
	require.EqualValues(t, 3, b.Tail.Rows(), "two that fired, and the poison row")
	require.EqualValues(t, 1, b.Tail.Poisoned())
	require.Equal(t, map[engine.Ending]int64{{Kind: trigger.KindEvent, State: trigger.StateFailed, Outcome: string(trigger.ReasonPoison)}: 1}, b.Tail.Ended())
	b.Drain(t)
	require.EqualValues(t, 4, b.Tail.Drained())
}

// metered is a worker whose settles and parkings are told to the channel.
func (b *Bundle) metered(t *testing.T, slots int, told chan<- trigger.State) (*engine.EffectWorker, map[string]*meter) {
	t.Helper()
	meters := map[string]*meter{"start": {}, "done": {}, "rows": {}, "seconds": {}}
	return &engine.EffectWorker{
		Outbox: b.Faults, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Real, Name: "w", Slots: slots,
		Logger: zerolog.Nop(), Poll: 10 * time.Millisecond, RetryBase: time.Millisecond, RetryCap: 5 * time.Millisecond,
		Settled: func(_ trigger.Effect, s trigger.Settle) { told <- s.To },
		Parked:  func() { told <- trigger.StateFailed },
		Meters: engine.WorkerMeters{
			ScheduleToStart: meters["start"], EmitToDone: meters["done"], ClaimRows: meters["rows"], ClaimSeconds: meters["seconds"],
		},
	}, meters
}

func hear(t *testing.T, told <-chan trigger.State, n int) {
	t.Helper()
	for i := range n {
		select {
		case <-told:
		case <-time.After(wait.Deadline):
			require.Failf(t, "waited in vain", "%d of %d", i, n)
		}
	}
}

// TestMeters_OfAWorker: each attempt's end is counted once, and so is what is
// parked because its lease ran out.
func TestMeters_OfAWorker(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	const cards = 4
	for i := range cards {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	b.Drain(t)
	ago := b.Real.Now().Add(-time.Hour)
	spent, doubt := LaneRow(901, trigger.StateClaimed, "bot:bot1", ago), LaneRow(902, trigger.StateClaimed, "bot:bot1", ago)
	spent.Lost, doubt.Attempts, doubt.DeliveryStartedAt = trigger.LostMax-1, 1, ago
	doubt.Reason = trigger.ReasonExhausted // of a failure before somebody replayed it
	b.Materialize(t, spent, doubt)
	told := make(chan trigger.State, 100)
	worker, meters := b.metered(t, 8, told)
	require.Equal(t, engine.WorkerGauges{}, worker.Gauges(), "it does not run")
	b.Launches.down = 2
	require.NoError(t, worker.Start(t.Context()))
	defer worker.Stop()
	hear(t, told, 2+cards+2)
	worker.Stop()
	require.Equal(t, map[engine.Ending]int64{
		{Kind: trigger.KindLaunch, State: trigger.StateDone, Outcome: "launched"}:          cards,
		{Kind: trigger.KindLaunch, State: trigger.StatePending, Outcome: "retried"}:        2,
		{Kind: trigger.KindLaunch, State: trigger.StateFailed, Outcome: "lease_exhausted"}: 1,
		{Kind: trigger.KindLaunch, State: trigger.StateReconcile, Outcome: "reconcile"}:    1,
	}, worker.Ended())
	require.Positive(t, worker.Rounds())
	require.Len(t, meters["start"].all(), cards, "first attempts alone")
	require.Len(t, meters["done"].all(), cards)
	require.InDelta(t, worker.Stats().Claimed, sum(meters["rows"].all()), 0)
	require.Len(t, meters["seconds"].all(), len(meters["rows"].all()))
	require.Equal(t, engine.WorkerGauges{Free: 8}, worker.Gauges())
}

// TestMeters_OfABreaker: a bot that is down is seen from the worker's gauges.
func TestMeters_OfABreaker(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	for i := range 12 {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	b.Drain(t)
	told := make(chan trigger.State, 100)
	worker, _ := b.metered(t, 64, told)
	worker.RetryBase, worker.RetryCap = time.Hour, 10*time.Hour // open for 20 minutes
	b.Launches.down = 1000
	require.NoError(t, worker.Start(t.Context()))
	defer worker.Stop()
	hear(t, told, 10)
	require.Eventually(t, func() bool {
		g := worker.Gauges()
		return g.Open == 1 && g.HalfOpen == 0 && g.Busy == 0 && g.Free == 64
	}, wait.Deadline, 5*time.Millisecond)
}
