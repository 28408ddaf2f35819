package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Sub returns a subscription by its id.
func (b *Bundle) Sub(t *testing.T, id string) *trigger.Subscription {
	t.Helper()
	s, err := b.Real.Subscriptions().Get(t.Context(), Tenant, id)
	require.NoError(t, err)
	return s
}

func perMinute(n int) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.MaxPerMinute = &n }
}

// noon is the event time that storms begin at: the beginning of a minute.
var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// storm logs the events of cards that come to carry the label, one after every
// step from a time on, and returns their seqs.
func (b *Bundle) storm(t *testing.T, n int, from time.Time, step time.Duration, with ...func(i int, e *trigger.Event)) []int64 {
	t.Helper()
	first, err := b.Allocate(t.Context(), Tenant, n)
	require.NoError(t, err)
	var events []trigger.Event
	var seqs []int64
	for i := range n {
		seq := first + int64(i)
		e := trigger.Event{TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard}
		e.BoardEvent = tracker.BoardEvent{
			EID: fmt.Sprint("board:storm-", seq), Kind: tracker.KindCreated, BoardID: "b1", CardID: fmt.Sprint("c", seq), CardRev: 1,
			At: from.Add(time.Duration(i) * step), Actor: Mona, ToColumn: "open",
			After: &tracker.Snapshot{Incarnation: "i", Rev: 1, BoardID: "b1", ColumnID: "open", Labels: []string{"bug"}},
		}
		for _, f := range with {
			f(i, &e)
		}
		events, seqs = append(events, e), append(seqs, seq)
	}
	require.NoError(t, b.Real.EventInsertMany(t.Context(), Tenant, events))
	return seqs
}

// statesOf counts a subscription's rows by their states.
func (b *Bundle) statesOf(t *testing.T, id string) map[trigger.State]int {
	t.Helper()
	out := make(map[trigger.State]int)
	for after := ""; ; {
		rows, err := b.Real.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, AfterID: after, Limit: 500})
		require.NoError(t, err)
		for _, r := range rows {
			if after = r.ID; r.SubscriptionID == id {
				out[r.State]++
			}
		}
		if len(rows) < 500 {
			return out
		}
	}
}

type states = map[trigger.State]int

// byGuard holds a subscription to have been paused by the guard.
func (b *Bundle) byGuard(t *testing.T, id string, limit int, minute string) {
	t.Helper()
	s := b.Sub(t, id)
	require.True(t, s.Paused)
	require.Equal(t, trigger.StormGuard, s.PausedBy)
	require.Equal(t, fmt.Sprintf("%d matches in the minute %s, max_per_minute is %d", limit+1, minute, limit), s.PausedWhy)
}

// laneSweep is what a replica does every 5 s.
func (b *Bundle) laneSweep(t *testing.T) {
	t.Helper()
	s := &engine.LaneSweeper{Lanes: b.Faults, Pauses: b.Pauses(), Clock: b.Faults, Release: engine.NewReleaser(b.Faults, zerolog.Nop()).ReleaseAll}
	require.NoError(t, s.Sweep(t.Context()))
}

// inBatches runs a test with tails that read so many events at once.
func (b *Bundle) inBatches(t *testing.T, test func(t *testing.T, b *Bundle, batch int)) {
	t.Helper()
	for _, batch := range []int{1, 7, 500} {
		t.Run(fmt.Sprint("batch ", batch), func(t *testing.T) {
			t.Parallel()
			test(t, b.another(t), batch)
		})
	}
}

// The process dies at each write of a batch in turn, and another one goes on:
// it pauses for the same reason, and every match has its row.
func (b *Bundle) TestStorm_CrashAtEveryWrite(t *testing.T) { b.inBatches(t, stormCrash) }

func stormCrash(t *testing.T, b *Bundle, batch int) {
	t.Helper()
	tier.Slow(t)
	const limit, n = 10, 15
	for cuts := batch % b.stride(); ; cuts += b.stride() {
		id := fmt.Sprint("s", cuts)
		head, err := b.Real.HeadGet(t.Context(), Tenant)
		if err == nil {
			b.Subscribe(t, id, "bug", perMinute(limit), func(s *trigger.Subscription) { s.ActiveFromSeq = head.Seq })
		} else {
			b.Subscribe(t, id, "bug", perMinute(limit))
		}
		minute := noon.Add(time.Duration(cuts) * time.Minute)
		b.storm(t, n, minute, time.Second)
		first := newBundle(t, b.Real)
		first.Tail.Batch = batch
		seen := 0
		first.SetCut(DieAt(t, cuts, &seen))
		for {
			d, err := first.Tail.Drain(t.Context(), Tenant)
			if err != nil || !d.Moved && !d.More {
				break
			}
		}
		second := newBundle(t, b.Real)
		second.Tail.Batch = batch
		second.Drain(t)
		b.byGuard(t, id, limit, minute.Format("2006-01-02T15:04Z"))
		got := b.statesOf(t, id)
		require.Equal(t, n, got[trigger.StatePending]+got[trigger.StateHeld], "cut %d: %v", cuts, got)
		require.LessOrEqual(t, got[trigger.StatePending], limit)
		require.GreaterOrEqual(t, got[trigger.StateHeld], n-limit)
		// What the others of before hold does not matter here.
		s := b.Sub(t, id)
		s.Disabled, s.Revision = true, s.Revision+1
		require.NoError(t, b.Real.Subscriptions().Save(t.Context(), s))
		if seen <= cuts {
			require.Greater(t, cuts, 5)
			return
		}
	}
}

func unlabeled(_ int, e *trigger.Event) { e.After.Labels = nil }

// stormed brings s1 to owe 5 pending rows and 28 held ones.
func (b *Bundle) stormed(t *testing.T) {
	t.Helper()
	b.Tail.Batch = 10
	b.Subscribe(t, "s1", "bug", perMinute(5))
	b.storm(t, 30, noon, time.Second)
	b.Drain(t)
	b.Tail = newBundle(t, b.Real).Tail
	b.storm(t, 3, noon.Add(time.Hour), time.Second)
	b.Drain(t)
	require.Equal(t, states{trigger.StatePending: 5, trigger.StateHeld: 28}, b.statesOf(t, "s1"))
	for _, row := range b.Rows(t)[5:] {
		require.Equal(t, trigger.ReasonStorm, row.Reason)
	}
}

// The process that discards dies on the way: the sweep goes on discarding.
func (b *Bundle) TestStorm_DiscardGoesOnAfterACrash(t *testing.T) {
	b.stormed(t)
	b.SetCut(FailOnce(t, "EffectUpdateMany release:before"))
	_, n, err := b.DeadLetters().SubscriptionDiscard(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Zero(t, n)
	b.SetCut(nil)
	// One that a stale replica has held of a later event is released.
	after := b.storm(t, 1, noon, 0, unlabeled)[0]
	b.RowIn(t, int(after), trigger.StateHeld)
	b.laneSweep(t)
	require.Equal(t, states{trigger.StatePending: 6, trigger.StateDiscarded: 28}, b.statesOf(t, "s1"))
	// A resume that comes later does not take the discard back.
	b.RowIn(t, 3000, trigger.StateHeld, func(e *trigger.Effect) { e.EventSeq = 2 })
	_, n, err = b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Zero(t, n)
}
