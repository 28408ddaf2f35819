package enginetest

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestStorm_OneTooManyPauses(t *testing.T) {
	b := Embedded(t)
	b.inBatches(t, stormPauses)
}

func stormPauses(t *testing.T, b *Bundle, batch int) {
	t.Helper()
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.Tail.Batch = batch
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "docs")
	b.storm(t, 100, noon, 100*time.Millisecond)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "100 are not too many")
	b.storm(t, 1, noon.Add(59*time.Second), 0)
	b.Drain(t)
	b.byGuard(t, "s1", 100, "2026-11-30T12:00Z")
	require.False(t, b.Sub(t, "s2").Paused)
	require.Equal(t, states{trigger.StatePending: 100, trigger.StateHeld: 1}, b.statesOf(t, "s1"))
	b.storm(t, 20, noon.Add(time.Hour), time.Second)
	b.Drain(t)
	require.Equal(t, states{trigger.StatePending: 100, trigger.StateHeld: 21}, b.statesOf(t, "s1"), "what matches meanwhile is held")
	require.Equal(t, 1, strings.Count(log.String(), "storm guard: trigger paused"))
	require.Contains(t, log.String(), `"level":"warn"`)
	require.EqualValues(t, 1, b.Tail.Storms())

	// The same in one go.
	b.Subscribe(t, "s3", "bug", func(s *trigger.Subscription) { s.ActiveFromSeq = 121 })
	b.storm(t, 120, noon.Add(2*time.Hour), 100*time.Millisecond)
	b.Drain(t)
	b.byGuard(t, "s3", 100, "2026-11-30T14:00Z")
	require.Equal(t, states{trigger.StatePending: 100, trigger.StateHeld: 20}, b.statesOf(t, "s3"))
}

func TestStorm_CountsInEventTime(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	// Ten at the end of a minute and ten at the beginning of the next.
	b.storm(t, 20, noon.Add(50*time.Second), time.Second)
	// A day's worth, slowly, all in the log at once.
	b.storm(t, 300, noon.Add(time.Hour), 6*time.Second)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
	// One that was on its way for an hour belongs to the minute that it is of.
	b.storm(t, 1, noon.Add(30*time.Minute), 0)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
	b.storm(t, 1, noon.Add(5*time.Second), 0)
	b.Drain(t)
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")
}

func TestStorm_ABulkCountsOnce(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(2))
	bulk := func(name string) func(int, *trigger.Event) {
		return func(_ int, e *trigger.Event) { e.Bulk = name }
	}
	b.storm(t, 500, noon, 0, bulk("one"))
	b.Drain(t)
	b.storm(t, 20, noon, time.Second, bulk("two"))
	b.Tail = newBundle(t, b.Real).Tail // it has to ask the store
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
	b.storm(t, 1, noon, 0)
	b.Drain(t)
	b.byGuard(t, "s1", 2, "2026-11-30T12:00Z")

	// A call of the board is one, and only the one.
	ids := []string{"x1", "x2", "x3"}
	changed, err := b.Board.ChangeMany(t.Context(), Tenant, ids, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	require.NoError(t, err)
	again, err := b.Board.ChangeMany(t.Context(), Tenant, ids, Retitle("u"))
	require.NoError(t, err)
	require.NotEmpty(t, changed[0].Event.Bulk)
	require.Equal(t, changed[0].Event.Bulk, changed[2].Event.Bulk)
	require.NotEqual(t, changed[0].Event.Bulk, again[0].Event.Bulk)
	require.Empty(t, b.Change(t, "x1", Retitle("v")).Event.Bulk)
	events := b.Events(t)
	require.Equal(t, again[2].Event.Bulk, events[len(events)-1].Bulk, "it is kept in the log")
}

func TestStorm_ZeroTurnsItOff(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(0))
	b.storm(t, 300, noon, 0)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
	require.Equal(t, states{trigger.StatePending: 300}, b.statesOf(t, "s1"))
}

func TestStorm_CutRowsDoNotCount(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(5))
	b.storm(t, 20, noon, time.Second, func(i int, e *trigger.Event) {
		if i >= 5 {
			e.Cause = Chain("s1", e.CardID)
		}
	})
	b.Drain(t)
	b.Tail = newBundle(t, b.Real).Tail
	b.storm(t, 1, noon, time.Second, func(_ int, e *trigger.Event) { e.Cause = Chain("s1", e.CardID) })
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "what was cut launches nothing")
	b.storm(t, 1, noon, 0)
	b.Drain(t)
	b.byGuard(t, "s1", 5, "2026-11-30T12:00Z")
}

func TestStorm_OthersAreLeftAlone(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(5))
	b.Subscribe(t, "s2", "bug", perMinute(50))
	b.storm(t, 20, noon, time.Second)
	b.Drain(t)
	b.byGuard(t, "s1", 5, "2026-11-30T12:00Z")
	require.False(t, b.Sub(t, "s2").Paused)
	require.Equal(t, states{trigger.StatePending: 5, trigger.StateHeld: 15}, b.statesOf(t, "s1"))
	require.Equal(t, states{trigger.StatePending: 20}, b.statesOf(t, "s2"))
}

// Two replicas drain in turns: neither sees all matches itself.
func TestStorm_ReplicasTakeTurns(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	tails := []*engine.Tail{b.Tail, newBundle(t, b.Real).Tail, nil}
	for i := range 11 {
		require.False(t, b.Sub(t, "s1").Paused, "after %d", i)
		b.storm(t, 1, noon, 0)
		tails[2] = newBundle(t, b.Real).Tail // one that has just started
		b.Tail = tails[i%3]
		b.Drain(t)
	}
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")
	require.Equal(t, states{trigger.StatePending: 10, trigger.StateHeld: 1}, b.statesOf(t, "s1"))
}

// Another replica drains the same batch, between this one's matching and its
// pause.
func TestStorm_TwoReplicasAtOnce(t *testing.T) {
	b := Embedded(t)
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	other := newBundle(t, b.Real)
	other.Tail = other.newTail(&log)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	b.storm(t, 15, noon, 0)
	ran := false
	b.SetHook(func(op string) {
		if op == "SubscriptionSave" && !ran {
			ran = true
			other.Drain(t)
		}
	})
	b.Drain(t)
	require.True(t, ran)
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")
	require.EqualValues(t, 2, b.Sub(t, "s1").Revision, "paused once")
	require.Equal(t, 1, strings.Count(log.String(), "trigger paused"))
	require.EqualValues(t, 1, b.Tail.Storms()+other.Tail.Storms())
	require.Equal(t, states{trigger.StatePending: 10, trigger.StateHeld: 5}, b.statesOf(t, "s1"))

	// A resume in between stands: what the slow one saw is not counted again.
	b.SetHook(nil)
	resumed := false
	slow := newBundle(t, b.Real)
	slow.SetHook(func(op string) {
		if op == "EffectMaterialize" && !resumed {
			resumed = true
			other.Drain(t)
			_, _, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
			require.NoError(t, err)
		}
	})
	b.storm(t, 15, noon, 0)
	slow.Drain(t)
	require.True(t, resumed)
	require.False(t, b.Sub(t, "s1").Paused)
}

func TestStorm_EditedMeanwhile(t *testing.T) {
	b := Embedded(t)
	sub := b.Subscribe(t, "s1", "bug", perMinute(10))
	b.storm(t, 15, noon, 0)
	edited := false
	b.SetHook(func(op string) {
		if op == "SubscriptionSave" && !edited {
			edited = true
			more := 20
			sub.MaxPerMinute, sub.Revision = &more, sub.Revision+1
			require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
		}
	})
	b.Drain(t)
	require.True(t, edited)
	got := b.Sub(t, "s1")
	require.False(t, got.Paused, "the edit decides")
	require.Equal(t, 20, *got.MaxPerMinute)
	require.Equal(t, states{trigger.StatePending: 15}, b.statesOf(t, "s1"))
}

func TestStorm_ResumeCountsAnew(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	b.storm(t, 30, noon, 0)
	b.Drain(t)
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")
	b.storm(t, 30, noon, 0) // not drained yet
	_, n, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 20, n)
	require.Equal(t, states{trigger.StatePending: 30}, b.statesOf(t, "s1"))
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused, "neither what was released nor what was there counts")
	require.Equal(t, states{trigger.StatePending: 60}, b.statesOf(t, "s1"))
	b.storm(t, 20, noon, 0, unlabeled)
	b.Drain(t)
	b.Tail = newBundle(t, b.Real).Tail // it has to ask the store
	b.storm(t, 10, noon, 0)
	b.Drain(t)
	require.False(t, b.Sub(t, "s1").Paused)
	b.storm(t, 1, noon, 0)
	b.Drain(t)
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")

	// After a person's pause too, where the tail remembers.
	b.Subscribe(t, "s2", "bug", perMinute(10), func(s *trigger.Subscription) { s.ActiveFromSeq = b.Events(t)[len(b.Events(t))-1].Seq })
	b.storm(t, 10, noon, 0)
	b.Drain(t)
	_, err = b.DeadLetters().SubscriptionPause(t.Context(), Tenant, "s2", "cli:mona", "")
	require.NoError(t, err)
	_, _, err = b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s2", "cli:mona")
	require.NoError(t, err)
	b.storm(t, 10, noon, 0)
	b.Drain(t)
	require.False(t, b.Sub(t, "s2").Paused)
}

// asking counts what the guard asks the store.
type asking struct {
	trigger.EffectOutbox
	n int
}

func (a *asking) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	a.n++
	return a.EffectOutbox.EffectList(ctx, q)
}

// A tail that drains a tenant by itself asks the store once for each
// subscription, and one that is far from its limit never.
func TestStorm_CostsNothingFarFromTheLimit(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	b.Subscribe(t, "s2", "bug")
	b.storm(t, 50, noon, 0, unlabeled)
	b.Drain(t)
	outbox := &asking{EffectOutbox: b.Faults}
	b.Tail = newBundle(t, b.Real).Tail
	b.Tail.Outbox = outbox
	for i := range 20 {
		b.storm(t, 2, noon.Add(time.Duration(i)*20*time.Second), 0)
		b.Drain(t)
	}
	require.Equal(t, 1, outbox.n)
	require.False(t, b.Sub(t, "s1").Paused)
}

// A tail that has just started reads all matches of the minute, and few of those before.
func TestStorm_ReadsTheMinuteInPages(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(1200))
	drain := func(n int, at time.Time) (asked int) {
		outbox := &asking{EffectOutbox: b.Faults}
		b.Tail = newBundle(t, b.Real).Tail
		b.Tail.Outbox = outbox
		b.storm(t, n, at, 0)
		b.Drain(t)
		return outbox.n
	}
	minute := b.Now().Truncate(time.Minute)
	require.Zero(t, drain(1200, minute))
	b.Pass(5 * time.Minute)
	require.Equal(t, 1, drain(1, minute.Add(5*time.Minute)), "a page")
	require.False(t, b.Sub(t, "s1").Paused)
	require.Equal(t, 3, drain(1, minute), "late, and one too many")
	require.True(t, b.Sub(t, "s1").Paused)
}

func TestStorm_AllIsHeldAndReleased(t *testing.T) {
	b := Embedded(t)
	b.stormed(t)
	b.laneSweep(t)
	require.Equal(t, states{trigger.StatePending: 5, trigger.StateHeld: 28}, b.statesOf(t, "s1"), "it is paused")
	_, n, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 28, n)
	require.Equal(t, states{trigger.StatePending: 33}, b.statesOf(t, "s1"))
	require.Empty(t, b.LateLanes(t))
	// And on it goes.
	b.storm(t, 2, noon, 0)
	b.Drain(t)
	require.Equal(t, states{trigger.StatePending: 35}, b.statesOf(t, "s1"))
}

func TestStorm_DiscardGivesUpWhatIsHeld(t *testing.T) {
	b := Embedded(t)
	b.stormed(t)
	b.storm(t, 4, noon, 0) // the tail has not come to them
	s, n, err := b.DeadLetters().SubscriptionDiscard(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 28, n)
	require.False(t, s.Paused)
	b.storm(t, 2, noon, 0)
	b.Drain(t)
	b.laneSweep(t)
	require.Equal(t, states{trigger.StatePending: 7, trigger.StateDiscarded: 32}, b.statesOf(t, "s1"), "what comes after counts")
	b.Bot(t, "bot1")
	b.Work(t, 7)
	require.Equal(t, states{trigger.StateDone: 2, trigger.StateDiscarded: 37}, b.statesOf(t, "s1"), "what was pending is given up too")
	// A later pause holds and releases as ever.
	_, err = b.DeadLetters().SubscriptionPause(t.Context(), Tenant, "s1", "cli:mona", "")
	require.NoError(t, err)
	b.storm(t, 2, noon, 0)
	b.Drain(t)
	_, n, err = b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 2, n)
	require.Equal(t, states{trigger.StateDone: 2, trigger.StatePending: 2, trigger.StateDiscarded: 37}, b.statesOf(t, "s1"))
}

// A poll's delay spreads a minute's events over two, and a source's clock may be ahead.
func TestStorm_NeitherADelayNorAFutureTimeHidesIt(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(10))
	b.storm(t, 6, noon.Add(57*time.Second), time.Second, func(_ int, e *trigger.Event) { e.OccurredAt = noon })
	b.storm(t, 5, noon, 0, func(i int, e *trigger.Event) { e.OccurredAt = noon.AddDate(0, 0, i) })
	b.Drain(t)
	b.byGuard(t, "s1", 10, "2026-11-30T12:00Z")
}

func TestStorm_OldEventsAreCountedWithoutASearch(t *testing.T) {
	b := Embedded(t)
	b.Subscribe(t, "s1", "bug", perMinute(2))
	outbox := &asking{EffectOutbox: b.Faults}
	b.Tail.Outbox = outbox
	now := b.Now()
	late := func(n, years int) {
		b.storm(t, n, now, 0, func(_ int, e *trigger.Event) { e.OccurredAt = noon.AddDate(-30-years, 0, 0) })
		b.Drain(t)
	}
	for years := range 5 {
		late(2, years)
	}
	require.Zero(t, outbox.n)
	require.False(t, b.Sub(t, "s1").Paused)
	b.Tail = newBundle(t, b.Real).Tail // it has to ask the store
	late(1, 0)
	b.byGuard(t, "s1", 2, "1996-11-30T12:00Z")
}
