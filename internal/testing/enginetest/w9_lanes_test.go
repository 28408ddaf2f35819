package enginetest

import (
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestLanes_OfBornRowsAreDueWhenTheirLeaseEnds(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	p := b.spawn(t, 0)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	// The process dies with its insert: the row is claimed, its lane is not
	// marked, and the cursor has not moved.
	p.preclaim(t, "", func() {
		p.SetCut(func(point string) error {
			if point == "HeadAdvance:before" || point == "Launch:before" || point == "EffectSettleMany:before" {
				select {
				case <-p.died:
				default:
					close(p.died)
				}
				return ErrCut
			}
			return nil
		})
	})
	row := b.Rows(t)[0]
	require.Equal(t, trigger.StateClaimed, row.State)
	// Another replica does the batch again, and marks the lane: for the end of
	// the lease, no earlier and no later.
	b.Drain(t)
	lanes, err := b.Real.LanesDue(t.Context(), row.NotBefore.Add(-time.Second), 10)
	require.NoError(t, err)
	require.Empty(t, lanes)
	lanes, err = b.Real.LanesDue(t.Context(), row.NotBefore, 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1)
	second := b.spawn(t, TakenOver)
	second.run(t, 1)
	got := b.Row(t, row.ID)
	require.Equal(t, []any{trigger.OutcomeLaunched, 2}, []any{got.Outcome, got.Attempts})
}

func TestLanes_AMarkThatFailsIsRepeated(t *testing.T) {
	b := Embedded(t)
	b.ConfigureRows(t)
	row := b.RowIn(t, 1, trigger.StateFailed)
	b.SetCut(FailOnce(t, "LaneMarkMany:before"))
	b.Decide(t, row, trigger.ActionReplay)
	require.Equal(t, []string{Tenant + " " + Lane}, b.DueLanes(t), "it does not wait for the lane sweeper")
}

func TestLanes_EarliestDueOfABatchIsMarked(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	for i := range 3 {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	// The rows are there and their lane was never marked; two of them are to
	// be tried again later.
	b.SetCut(FailOnce(t, "LaneMarkMany:before"))
	_, err := b.Tail.Drain(ctx, Tenant)
	require.ErrorIs(t, err, ErrCut)
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(Lane, 3, time.Minute))
	require.NoError(t, err)
	require.Len(t, rows, 3)
	now := b.Real.Now()
	for i, row := range rows {
		later := []time.Duration{time.Hour, 0, 2 * time.Hour}[i]
		require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StatePending, NotBefore: now.Add(later)}))
	}
	b.Tail = b.newTail(io.Discard) // another replica, which takes the batch as one
	b.Drain(t)
	lanes, err := b.Real.LanesDue(ctx, now, 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1, "due with its earliest row")
	require.Equal(t, now, lanes[0].DueAt)
}

func TestW9_FullLaneGoesBehindTheOthers(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "docs", func(s *trigger.Subscription) { s.BotID = "bot2" })
	for i := range 30 {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	b.Create(t, "other", "open", "docs")
	b.Relayed(t, "other")
	b.Drain(t)
	// One slot that becomes free again and again: it is shared.
	settled := make(chan string, 100)
	worker := &engine.EffectWorker{
		Outbox: b.Faults, Lanes: b.Faults, Pauses: b.Pauses(), Epochs: b.Faults, Evaluator: b.evaluator(), Clock: b.Real, Name: "w", Slots: 1, Poll: 5 * time.Millisecond,
		Settled: func(row trigger.Effect, _ trigger.Settle) { settled <- row.BotID },
	}
	require.NoError(t, worker.Start(ctx))
	defer worker.Stop()
	for n := 1; ; n++ {
		if <-settled == "bot2" {
			require.Less(t, n, 10, "not behind the other lane's backlog")
			return
		}
	}
}

func TestLanes_HeldRowsOfAResumedSubscription(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "bug")
	b.Pause(t, sub, true)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t) // which read that it is paused, just before the resume
	row := b.Rows(t)[0]
	require.Equal(t, trigger.StateHeld, row.State)
	p := b.spawn(t, 0)
	p.sweep(t)
	require.Equal(t, trigger.StateHeld, b.Row(t, row.ID).State, "paused still")
	b.Pause(t, sub, false)
	p.sweep(t)
	p.run(t, 1)
	got := b.Row(t, row.ID)
	require.Equal(t, trigger.OutcomeLaunched, got.Outcome)
}
