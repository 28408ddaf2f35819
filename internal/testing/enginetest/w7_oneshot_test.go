package enginetest

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// TestW7_TakenByABetterRankedThatIsNotMarked: the better-ranked row spent the label, but each of its
// attempts ended before the row said so; it is parked. Somebody added the label
// again meanwhile.
func TestW7_TakenByABetterRankedThatIsNotMarked(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 1 })
	b.Subscribe(t, "s2", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 2 })
	first := b.Fired(t, "c1").ID
	second := trigger.EffectID(trigger.EffectEventID(first), "s2")
	stale, resume := b.pausedAt(t, "EffectUpdate consume_marked")
	stale.kill()
	resume()
	require.True(t, b.Card(t, "c1").UsedBy(first))
	b.Change(t, "c1", AddLabel("ship-it"))
	for {
		p := b.ClaimParams(Lane, 1, -time.Second)
		p.Now = p.Now.Add(TakenOver)
		row, err := b.Real.EffectReclaim(ctx, p)
		require.NoError(t, err)
		if b.Row(t, first).State == trigger.StateFailed {
			break
		}
		require.NotNil(t, row)
		if row.ID == second { // which waits
			require.True(t, b.Settle(t, trigger.Settle{
				Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now(), HandBack: true,
			}))
		}
	}
	p := b.spawn(t, 15*time.Minute) // nobody was there to wake the row that waits
	p.sweep(t)
	p.run(t, 1)
	require.Equal(t, trigger.OutcomeOneShotSpent, b.Row(t, second).Outcome)
	require.True(t, b.Card(t, "c1").HasLabel("ship-it"), "which is another event's to spend")
}

func TestW7_ConsumeThatArrivesBeforeTheCloseLaunches(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	id := b.Fired(t, "c1").ID
	// The first attempt's consume is held up on its way, and the attempt does
	// not see the card again.
	var onItsWay func() error
	b.holdCardWrite = func(apply func() error) error {
		onItsWay, b.holdCardWrite = apply, nil
		return ErrCut
	}
	cut := false
	b.SetCut(func(point string) error {
		if point != "CardsGet:before" || onItsWay == nil || cut {
			return nil
		}
		cut = true
		return ErrCut
	})
	// In the second, it arrives before the row closes, since the subscription
	// was disabled.
	looks := 0
	b.Work(t, 1, looking(func(string) error {
		if looks++; looks == 2 {
			if err := onItsWay(); err != nil {
				t.Errorf("the consume: %v", err)
			}
			sub.Disabled, sub.Revision = true, sub.Revision+1
			if err := b.Real.Subscriptions().Save(context.Background(), sub); err != nil {
				t.Error(err)
			}
		}
		return nil
	}, nil))
	require.GreaterOrEqual(t, looks, 2)
	held := b.Row(t, id)
	require.Equal(t, []any{trigger.StateHeld, trigger.ReasonDisabled}, []any{held.State, held.Reason}, "the label is spent, so it does not end")
	b.Decide(t, *held, trigger.ActionRelease)
	b.Work(t, 1)
	row := b.Row(t, id)
	require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
	require.True(t, row.ConsumeMarked)
	n, bodies := b.launchesOf(id)
	require.Equal(t, 1, n)
	require.Equal(t, []string{row.Plan.Body}, bodies)
	require.Equal(t, 1, b.spends(t, "c1"))
}

// takers runs two takers of one label of one event. The better-ranked one is
// held up before it spends the label until the other one has been sent to wait;
// as it launches, a person puts the label on again. It returns the other's row.
func (b *Bundle) takers(t *testing.T) *trigger.Effect {
	t.Helper()
	b.Bot(t, "bot1")
	b.Bot(t, "bot2")
	b.Subscribe(t, "s-first", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 1 })
	b.Subscribe(t, "s-late", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank, s.BotID = 2, "bot2" })
	event := b.Fired(t, "c1").Event
	first, late := trigger.EffectID(event.ID(), "s-first"), trigger.EffectID(event.ID(), "s-late")
	waited, looks := make(chan struct{}), 0
	b.Work(t, 2, looking(nil, func(id string) error {
		if id == "bot1" {
			looks++
		}
		if id == "bot1" && looks > 1 { // the first look is the claim's
			select {
			case <-waited:
			case <-time.After(wait.Deadline):
				t.Error("the other taker does not wait")
			}
		}
		return nil
	}), Launching(func(r trigger.LaunchRequest) error {
		if r.Key != b.keyOf(first) {
			return nil
		}
		_, err := b.Board.Change(context.Background(), Tenant, "c1", AddLabel("ship-it"))
		return err
	}), Settling(func(row trigger.Effect, s trigger.Settle) {
		if row.ID == late && s.To == trigger.StatePending {
			close(waited)
		}
	}))
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, first).Outcome)
	return b.Row(t, late)
}

func TestW7_TakenByTheBetterRankedThoughLabelIsBack(t *testing.T) {
	b := Embedded(t)
	row := b.takers(t)
	require.Equal(t, trigger.OutcomeOneShotSpent, row.Outcome, "this event's label is spent")
	require.True(t, b.Card(t, "c1").HasLabel("ship-it"), "the label that is back is another event's")
	require.Len(t, b.Launches.All(), 1)
}

func TestW7_WaitingTakerKeepsItsAttempts(t *testing.T) {
	b := Embedded(t)
	row := b.takers(t)
	require.Equal(t, trigger.StateDone, row.State)
	require.Equal(t, 1, row.Attempts, "waiting costs none")
	require.Empty(t, row.Errors)
}

func TestW7_LabelAddedAgainMeanwhile(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	crashEverywhere(t, b, func(card string) {
		// A person puts the label on again, if it is off: that is a new event.
		b.Change(t, card, AddLabel("ship-it"))
	}, func(row *trigger.Effect) {
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.Equal(t, 1, b.spends(t, row.CardID), "spent once for this effect, whatever the labels say now")
		b.Drain(t)
		rows := slices.DeleteFunc(b.Rows(t), func(r trigger.Effect) bool { return r.CardID != row.CardID })
		card, err := tracker.CardGet(t.Context(), b.Real, Tenant, row.CardID)
		require.NoError(t, err)
		if card.HasLabel("ship-it") {
			require.Len(t, rows, 2, "the label that was added again owes an effect of its own")
		} else {
			require.Len(t, rows, 1)
		}
		for _, r := range rows {
			if r.State != trigger.StateDone {
				_, err := b.Attempt(t, r.ID)
				require.NoError(t, err)
			}
		}
	})
}

func TestW7_SubscriptionGoneMeanwhile(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	toggle := func(enabled bool) {
		sub.Disabled = !enabled
		sub.Revision++
		require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	}
	crashEverywhere(t, b, func(string) { toggle(false) }, func(row *trigger.Effect) {
		n, bodies := b.launchesOf(row.ID)
		if b.spends(t, row.CardID) == 0 {
			require.Equal(t, trigger.OutcomeSubscriptionDisabled, row.Outcome)
			require.Zero(t, n)
		} else {
			require.Equal(t, trigger.OutcomeLaunched, row.Outcome, "a spent label launches when an operator says so")
			require.Len(t, bodies, 1)
		}
		toggle(true)
	})
}

func TestW7_RankDecidesBetweenTakers(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s-late", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 2 })
	b.Subscribe(t, "s-none", "ship-it")
	b.Subscribe(t, "s-first", "ship-it", OneShot("SHIP-IT"), func(s *trigger.Subscription) { s.Rank = 1 })
	event := b.Fired(t, "c1").Event
	id := func(sub string) string { return trigger.EffectID(event.ID(), sub) }

	ev, err := b.attemptOnly(t, id("s-late"))
	require.NoError(t, err)
	require.Positive(t, ev.Wait, "waits while the better-ranked row is live")
	require.Equal(t, trigger.StatePending, b.Row(t, id("s-late")).State)
	require.Zero(t, b.Row(t, id("s-late")).Attempts)

	for _, sub := range []string{"s-none", "s-first", "s-late"} {
		_, err := b.attemptOnly(t, id(sub))
		require.NoError(t, err)
	}
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, id("s-first")).Outcome)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, id("s-none")).Outcome)
	require.Equal(t, trigger.OutcomeOneShotSpent, b.Row(t, id("s-late")).Outcome)
	require.Equal(t, 1, b.spends(t, "c1"))

	// If the better-ranked one ended without the label, the next goes on.
	sub, err := b.Real.Subscriptions().Get(t.Context(), Tenant, "s-first")
	require.NoError(t, err)
	event = b.Fired(t, "c2").Event
	sub.Disabled, sub.Revision = true, sub.Revision+1
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	_, err = b.attemptOnly(t, id("s-first"))
	require.NoError(t, err)
	_, err = b.attemptOnly(t, id("s-late"))
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, b.Row(t, id("s-first")).Outcome)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, id("s-late")).Outcome)
}

// attemptOnly attempts one row of a lane that holds several: the others are
// handed back untouched.
func (b *Bundle) attemptOnly(t *testing.T, id string) (engine.Evaluation, error) {
	t.Helper()
	ctx := t.Context()
	rows, err := b.Real.EffectClaim(ctx, b.ClaimParams(b.Row(t, id).Lane, 100, time.Hour))
	require.NoError(t, err)
	for _, row := range rows {
		if row.ID != id {
			require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now(), HandBack: true}))
		}
	}
	i := slices.IndexFunc(rows, func(r trigger.Effect) bool { return r.ID == id })
	require.GreaterOrEqual(t, i, 0)
	row := rows[i]
	ev := b.evaluator().Evaluate(ctx, &row)
	if ev.Err != nil {
		return ev, ev.Err
	}
	s := trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateDone, Outcome: ev.Outcome, RunID: ev.RunID}
	if ev.To != "" {
		s.To, s.Reason = ev.To, ev.Reason
	}
	if ev.Wait > 0 {
		s.To, s.NotBefore, s.HandBack = trigger.StatePending, b.Real.Now(), true
	}
	require.True(t, b.Settle(t, s))
	return ev, nil
}

func TestW7_LabelTakenByAnotherEventsEffect(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"))
	b.Subscribe(t, "s2", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindEdited} })
	// Two events, each of which owes an effect that wants the one label.
	first := b.Fired(t, "c1")
	b.Change(t, "c1", Retitle("new"))
	b.Relayed(t, "c1")
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 2)
	_, err := b.attemptOnly(t, first.ID)
	require.NoError(t, err)
	_, err = b.attemptOnly(t, rows[1].ID)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, rows[0].ID).Outcome)
	require.Equal(t, trigger.OutcomeOneShotSpent, b.Row(t, rows[1].ID).Outcome)

	// A label that a person took off is no reason not to launch.
	row := b.Fired(t, "c2")
	b.Change(t, "c2", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		removed := card.RemoveLabels([]string{"ship-it"})
		return card, &tracker.BoardEvent{Kind: tracker.KindUnlabeled, Removed: removed, Actor: Mona}, nil
	})
	_, err = b.attemptOnly(t, row.ID)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, row.ID).Outcome)
	require.Zero(t, b.spends(t, "c2"))
	// Trouble on the way to the bot keeps the row and the plan.
	row = b.Fired(t, "c3")
	b.Launches.err = &trigger.LaunchError{Message: "status 503"}
	_, err = b.Attempt(t, row.ID)
	var le *trigger.LaunchError
	require.ErrorAs(t, err, &le)
	require.True(t, b.Row(t, row.ID).ConsumeMarked)
	b.Launches.err = nil
	_, err = b.Attempt(t, row.ID)
	require.NoError(t, err)
	require.Equal(t, 1, b.spends(t, "c3"))
}

// A held row is not live: one that ranks behind it goes on, and takes the label.
func TestW7_HeldRowHoldsUpNobody(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "first", "ship-it", OneShot("ship-it"))
	b.Subscribe(t, "second", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 5 })
	_, err := b.DeadLetters().SubscriptionPause(t.Context(), Tenant, "first", "cli:mona", "")
	require.NoError(t, err)
	b.fresh(t, "c1", "ship-it")
	b.Drain(t)
	held, taker := trigger.EffectID(trigger.EventID(Tenant, 1), "first"), trigger.EffectID(trigger.EventID(Tenant, 1), "second")
	require.Equal(t, trigger.StateHeld, b.Row(t, held).State)
	require.Equal(t, trigger.OutcomeLaunched, b.RunToEnd(t, taker).Outcome)
	_, n, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "first", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 1, n)
	require.Equal(t, trigger.OutcomeOneShotSpent, b.RunToEnd(t, held).Outcome)
	got := b.RequireExplained(t, "c1", "first", ops.AnswerOneShotSpent, "second")
	require.Equal(t, taker, got.Taker.EffectID)
}

// The store fails after a label was taken off, before the row says so. Then the pause of a subscription
// ends that wants the label too, and ranks first. The launch does not wait for that one, which may have
// to wait for days itself.
func TestW7_ALaunchThatHasSpentItsLabelWaitsForNobody(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "first", "ship-it", OneShot("ship-it"))
	b.Subscribe(t, "second", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 5 })
	_, err := b.DeadLetters().SubscriptionPause(t.Context(), Tenant, "first", "cli:mona", "")
	require.NoError(t, err)
	b.fresh(t, "c1", "ship-it")
	b.Drain(t)
	taker := trigger.EffectID(trigger.EventID(Tenant, 1), "second")
	b.SetCut(FailOnce(t, "EffectUpdate consume_marked:before"))
	_, err = b.attemptOnly(t, taker)
	require.ErrorIs(t, err, ErrCut)
	row := b.Row(t, taker)
	require.True(t, b.Card(t, "c1").UsedBy(taker))
	require.False(t, row.ConsumeMarked)
	require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now(), HandBack: true}))
	_, _, err = b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "first", "cli:mona")
	require.NoError(t, err)
	_, err = b.attemptOnly(t, taker)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, taker).Outcome)
}

func TestW7_ArgsThatCannotBeRenderedSpendNothing(t *testing.T) {
	b := Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) {
		s.Args = map[string]string{"fine": "${card.title}", "third": "${card.labels[2]}"}
	})
	id := b.Fired(t, "c1").ID
	row := b.take(t, id)
	ev := b.evaluator().Evaluate(t.Context(), &row)
	var le *trigger.LaunchError
	require.ErrorAs(t, ev.Err, &le)
	require.True(t, le.Permanent)
	require.False(t, ev.Uncounted)
	require.Equal(t, "args.third: index out of bounds: 2", le.Message)
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.True(t, card.HasLabel("ship-it"), "nothing was spent")
	require.Empty(t, b.Launches.All())
}
