package enginetest

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func onCreated(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindCreated} }

// fresh makes a card, whose event goes to the log.
func (b *Bundle) fresh(t *testing.T, id string, labels ...string) {
	t.Helper()
	b.Create(t, id, "open", labels...)
	b.Relayed(t, id)
}

func TestWhen_FailingSubscriptionIsFlaggedOnce(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.Subscribe(t, "s1", "", func(s *trigger.Subscription) {
		s.If, s.ActiveFromSeq = trigger.Conditions{Columns: []string{"open"}}, 1
	}, onCreated, When(FailingCondition))
	flagged := func() *trigger.Subscription {
		b.Drain(t)
		s, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
		require.NoError(t, err)
		return s
	}
	for i := range engine.FailingAfter - 1 {
		b.fresh(t, fmt.Sprint("a", i))
	}
	require.Empty(t, flagged().Failing)
	// One that succeeds starts the count over.
	b.fresh(t, "b", "other")
	for i := range engine.FailingAfter - 1 {
		b.fresh(t, fmt.Sprint("c", i))
	}
	// A batch that is repeated counts once.
	b.SetCut(FailOnce(t, "HeadAdvance:before"))
	_, err := b.Tail.Drain(ctx, Tenant)
	require.ErrorIs(t, err, ErrCut)
	require.Empty(t, flagged().Failing)
	require.EqualValues(t, 1, flagged().Revision)

	// One that comes between and is decided without it says nothing.
	for i := range engine.FailingAfter + 5 {
		b.Create(t, fmt.Sprint("e", i), "done")
		b.Relayed(t, fmt.Sprint("e", i))
		b.fresh(t, fmt.Sprint("d", i))
		flagged()
	}
	s := flagged()
	require.Equal(t, "when: index out of bounds: 0", s.Failing)
	require.WithinDuration(t, b.Now(), s.FailingSince, time.Minute)
	require.EqualValues(t, 2, s.Revision, "once")
	require.False(t, s.Disabled)
	require.EqualValues(t, 1, s.ActiveFromSeq)
	require.Equal(t, 1, strings.Count(log.String(), "keeps failing"), log.String())
}

// A subscription that fails again after an edit is told of again.
func TestWhen_FailingAgainIsToldAgain(t *testing.T) {
	b := Embedded(t)
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.Subscribe(t, "s1", "", func(s *trigger.Subscription) { s.If = trigger.Conditions{} }, onCreated, When(FailingCondition))
	for round := range 2 {
		for i := range engine.FailingAfter + 1 {
			b.fresh(t, fmt.Sprint("r", round, "-", i))
		}
		b.Drain(t)
		require.Equal(t, round+1, strings.Count(log.String(), "keeps failing"))
		b.Edit(t, "s1", func(s *trigger.Subscription) { s.Failing, s.FailingSince = "", time.Time{} })
	}
}

// A pause names the latest error.
func TestWhen_PauseNamesTheLastError(t *testing.T) {
	b := Embedded(t)
	b.Tail.Batch = 20
	b.Subscribe(t, "s1", "bug", When(`card.labels[size(card.title)] == "x"`), perMinute(1000))
	b.storm(t, 300, noon, time.Second, func(i int, e *trigger.Event) {
		e.After.Title = "a"
		if i >= 50 {
			e.After.Title = "bb"
		}
	})
	b.Drain(t)
	require.Equal(t, "100 consecutive evaluations failed, the last one with: when: index out of bounds: 2", b.Sub(t, "s1").PausedWhy)
}

// Failed rows are kept until somebody deals with them: a subscription that fails
// at every event is paused before they are without number, and nothing is lost.
func TestWhen_FailingSubscriptionIsPaused(t *testing.T) {
	b := Embedded(t)
	const n = 300
	b.Bot(t, "bot1")
	b.Tail.Batch = 20
	b.Subscribe(t, "s1", "bug", When(`card.labels[1] == "x"`), perMinute(1000))
	b.storm(t, n, noon, time.Second)
	b.Drain(t)
	require.EqualValues(t, n, b.Head(t).Cursor)
	s := b.Sub(t, "s1")
	require.True(t, s.Paused)
	require.Equal(t, trigger.StormGuard, s.PausedBy)
	require.Equal(t, "100 consecutive evaluations failed, the last one with: when: index out of bounds: 1", s.PausedWhy)
	require.NotEmpty(t, s.Failing)
	poison := len(b.Rows(t)) - b.statesOf(t, "s1")[trigger.StateHeld]
	require.LessOrEqual(t, poison, engine.FailingAfter+engine.FailingPauses+2*b.Tail.Batch)
	require.EqualValues(t, 1, b.Tail.Storms())
	require.Equal(t, states{trigger.StateHeld: n - poison}, b.statesOf(t, "s1"), "what comes is held, and evaluated when it is released")

	// Mended and resumed.
	b.Edit(t, "s1", When(`"bug" in card.labels`))
	_, _, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, states{trigger.StatePending: n - poison}, b.statesOf(t, "s1"))
	require.Equal(t, trigger.OutcomeLaunched, b.RunToEnd(t, trigger.EffectID(trigger.EventID(Tenant, n), "s1")).Outcome)
	b.RunToEnd(t, trigger.PoisonID(trigger.EventID(Tenant, 1)))
	b.Row(t, trigger.EffectID(trigger.EventID(Tenant, 1), "s1"))

	// The guard is off: so is this.
	b.Subscribe(t, "s2", "bug", When(`card.labels[1] == "x"`), perMinute(0), func(s *trigger.Subscription) { s.ActiveFromSeq = n })
	b.storm(t, 150, noon, time.Second)
	b.Drain(t)
	require.False(t, b.Sub(t, "s2").Paused)
}

func TestWhen_FlagLosesToAnEdit(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "", func(s *trigger.Subscription) { s.If = trigger.Conditions{} }, onCreated, When(FailingCondition))
	for i := range engine.FailingAfter {
		b.fresh(t, fmt.Sprint("c", i))
	}
	mend := sync.OnceFunc(func() { b.Edit(t, "s1", When(`has(card.title)`)) })
	b.Tail.Config = &editing{Store: b.Faults, before: mend}
	b.Drain(t)
	require.EqualValues(t, engine.FailingAfter, b.Head(t).Cursor)
	s, err := b.Real.Subscriptions().Get(ctx, Tenant, "s1")
	require.NoError(t, err)
	require.Empty(t, s.Failing, "the edit may have mended it")
	require.Equal(t, `has(card.title)`, s.When)
}

func TestWhen_MatchersAreByRevisionInTheWorkerToo(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.fresh(t, "c1", "bug")
	b.fresh(t, "c2", "bug")
	b.Drain(t)
	v := b.evaluator()
	run := func(seq int64) trigger.Outcome {
		row := b.take(t, trigger.EffectID(trigger.EventID(Tenant, seq), "s1"))
		return v.Evaluate(t.Context(), &row).Outcome
	}
	require.Equal(t, trigger.OutcomeLaunched, run(1))
	b.Edit(t, "s1", When(`card.title == "another"`))
	require.Equal(t, trigger.OutcomeNoLongerMatches, run(2))
}
