package ops_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// owes makes a bot, a subscription "s1" to a label, and a card "c1" that comes
// to carry it; its event is read by the tail.
func owing(t *testing.T, b *enginetest.Bundle, with ...func(*trigger.Subscription)) *trigger.Subscription {
	t.Helper()
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "bug", with...)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	return sub
}

func TestExplain_Fired(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	b.Work(t, 1)
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerFired, "Event 1 (card.created by mona) fired the trigger", "run run-"+b.Rows(t)[0].Key)
	require.EqualValues(t, 1, got.Event.Seq)
	require.True(t, got.Verdict.Fires)
	require.Nil(t, got.Failed)
	require.Nil(t, got.Latest)
	require.Equal(t, "s1", got.Subscription)
	require.Equal(t, trigger.OutcomeLaunched, got.Row.Outcome)

	// A person ran it again.
	b.Decide(t, *b.Row(t, got.Row.ID), trigger.ActionRerun)
	b.Work(t, 1)
	got = b.RequireExplained(t, "c1", "s1", ops.AnswerFired)
	require.Equal(t, trigger.ActionRerun, got.Row.Decided.Action)
	require.Equal(t, "cli:mona", got.Row.Decided.By)

	b.Subscribe(t, "s2", "docs", func(s *trigger.Subscription) { s.Mode = trigger.ModePromote })
	b.Create(t, "c2", "open", "docs")
	b.Relayed(t, "c2")
	b.Drain(t)
	b.Work(t, 1)
	b.RequireExplained(t, "c2", "s2", ops.AnswerFired, "the bot was assigned to the card")
}

func TestExplain_Pending(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerPending, "waits for its turn")
	require.Nil(t, got.Taker)
}

func TestExplain_Retrying(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	tried := make(chan struct{}, 1)
	w := b.Worker(enginetest.Settling(func(_ trigger.Effect, s trigger.Settle) {
		if s.To == trigger.StatePending {
			tried <- struct{}{}
		}
	}), enginetest.Launching(func(trigger.LaunchRequest) error { return &trigger.LaunchError{Message: "status 503"} }))
	w.RetryBase, w.RetryCap = time.Hour, 2*time.Hour
	require.NoError(t, w.Start(t.Context()))
	defer w.Stop()
	select {
	case <-tried:
	case <-time.After(wait.Deadline):
		t.Fatal("no attempt")
	}
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerRetrying, "attempt 1 failed", "status 503", "due at 20")
	require.Contains(t, got.Row.LastError, "status 503")
}

func TestExplain_Claimed(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	b.ClaimOne(t, enginetest.Lane, time.Minute)
	b.RequireExplained(t, "c1", "s1", ops.AnswerClaimed, "w1 is launching the bot", "attempt 1")
}

func TestExplain_LaunchesPaused(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	owing(t, b)
	require.NoError(t, b.Real.Tenants().Save(ctx, &trigger.Tenant{ID: enginetest.Tenant, Revision: 1}))
	for _, c := range []struct {
		pause trigger.Pause
		says  string
	}{
		{trigger.Pause{TenantID: enginetest.Tenant, BotID: "bot1", By: "ops", Note: "it burns"}, "the bot is paused. ops paused it: it burns"},
		{trigger.Pause{TenantID: enginetest.Tenant, By: "ops"}, "the tenant's launches are paused. ops paused them."},
		{trigger.Pause{By: "root", Note: "secret"}, "all launches are paused"},
	} {
		_, err := b.DeadLetters().Pause(ctx, c.pause)
		require.NoError(t, err)
		got := b.RequireExplained(t, "c1", "s1", ops.AnswerLaunchesPaused, c.says)
		require.NotContains(t, got.Sentence, "root", "who paused the fleet is not the tenant's affair")
		_, err = b.DeadLetters().Resume(ctx, c.pause.TenantID, c.pause.BotID)
		require.NoError(t, err)
		b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
	}
}

func TestExplain_Held(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b)
	_, err := b.DeadLetters().SubscriptionPause(t.Context(), enginetest.Tenant, "s1", "cli:mona", "it floods")
	require.NoError(t, err)
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
	require.Contains(t, got.Notes[0], "paused by cli:mona")
	b.Work(t, 1)
	b.RequireExplained(t, "c1", "s1", ops.AnswerHeldByPause, "cli:mona paused it: it floods", "when the trigger is resumed")
	// Resumed, and not released yet.
	sub.Revision = 2
	b.Pause(t, sub, false)
	b.RequireExplained(t, "c1", "s1", ops.AnswerHeldByPause, "has been resumed")
}

func TestExplain_HeldOneShot(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b, enginetest.OneShot("bug"))
	b.Work(t, 1, enginetest.Launching(func(trigger.LaunchRequest) error {
		if err := b.Disable(sub); err != nil {
			t.Error(err)
		}
		return &trigger.LaunchError{Message: "status 503"}
	}))
	b.RequireExplained(t, "c1", "s1", ops.AnswerHeldOneShot, "consumed the label", `"bug"`, "disabled", "Release or discard")
}

func TestExplain_Guarded(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) {
		s.Paused, s.PausedBy, s.PausedWhy = true, "system:storm-guard", "120 in a minute"
	})
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerHeldByGuard, "storm guard", "120 in a minute", "Release or discard")
}

func TestExplain_Failed(t *testing.T) { explainFailed(t, enginetest.Embedded(t)) }

func explainFailed(t *testing.T, b *enginetest.Bundle) {
	t.Helper()
	owing(t, b)
	b.Work(t, 1, enginetest.Launching(func(trigger.LaunchRequest) error {
		return &trigger.LaunchError{Message: "status 400", Permanent: true}
	}))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerFailed, "Failed: ", "status 400", "retry")
	require.Equal(t, trigger.ReasonPermanent, got.Row.Reason)
}

func TestExplain_Reconcile(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: enginetest.Tenant, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplayUnsafe}, Secret: "s", Revision: 1,
	}))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Work(t, 1, enginetest.Launching(func(trigger.LaunchRequest) error { return errors.New("connection reset") }))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerReconcile, "Check its log")
	b.Decide(t, *b.Row(t, got.Row.ID), trigger.ActionConfirm)
	b.RequireExplained(t, "c1", "s1", ops.AnswerFired, "as cli:mona confirmed")
}

func TestExplain_Discarded(t *testing.T) {
	b := enginetest.Embedded(t)
	explainFailed(t, b)
	row := b.Row(t, trigger.EffectID(trigger.EventID(enginetest.Tenant, 1), "s1"))
	d := enginetest.Decision(*row, trigger.ActionDiscard, "cli:mona")
	d.Note = "not worth it"
	_, err := b.DeadLetters().Decide(t.Context(), d)
	require.NoError(t, err)
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerDiscarded, "cli:mona discarded it", "at 20", "not worth it")
	require.Equal(t, trigger.ActionDiscard, got.Row.Decided.Action)
}

func TestExplain_Spent(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s-a-late", "ship-it", enginetest.OneShot("ship-it"), func(s *trigger.Subscription) { s.Rank = 2 })
	b.Subscribe(t, "s-first", "Ship-It", enginetest.OneShot("Ship-It"), func(s *trigger.Subscription) { s.Rank = 1 })
	event := b.Fired(t, "c1").Event
	first := trigger.EffectID(event.ID(), "s-first")
	// Before: the other one comes first, and nobody before that.
	got := b.RequireExplained(t, "c1", "s-a-late", ops.AnswerPending, "s-first has priority for the label ship-it")
	require.Equal(t, &ops.Taker{EffectID: first, Subscription: "s-first", Label: "ship-it"}, got.Taker)
	require.Nil(t, b.RequireExplained(t, "c1", "s-first", ops.AnswerPending).Taker)
	b.Work(t, 2)
	b.Relayed(t, "c1")
	b.Drain(t)
	got = b.RequireExplained(t, "c1", "s-a-late", ops.AnswerOneShotSpent, `"ship-it"`, "The trigger s-first consumed it", first)
	require.Equal(t, &ops.Taker{EffectID: first, Subscription: "s-first", Label: "ship-it"}, got.Taker)
	require.Equal(t, event.Seq, got.Event.Seq, "taking the label off is no edge")
	b.RequireExplained(t, "c1", "s-first", ops.AnswerFired)
	// The rows of the event tell, whatever has become of the card.
	forgotten(t, b, "c1")
	require.Equal(t, first, b.RequireExplained(t, "c1", "s-a-late", ops.AnswerOneShotSpent).Taker.EffectID)
}

// forgotten has the card forget who used its labels.
func forgotten(t *testing.T, b *enginetest.Bundle, card string) {
	t.Helper()
	b.Change(t, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Labelings = nil
		return card, nil, nil
	})
}

func TestExplain_LabelTakenByAnotherEvent(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", enginetest.OneShot("ship-it"))
	b.Subscribe(t, "s2", "ship-it", enginetest.OneShot("ship-it"), func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindEdited} })
	b.Create(t, "c1", "open", "ship-it")
	b.Change(t, "c1", enginetest.Retitle("Other"))
	b.Relayed(t, "c1")
	b.Drain(t)
	s1, s2 := trigger.EffectID(trigger.EventID(enginetest.Tenant, 1), "s1"), trigger.EffectID(trigger.EventID(enginetest.Tenant, 2), "s2")
	for _, id := range []string{s1, s2} {
		_, err := b.Attempt(t, id)
		require.NoError(t, err)
	}
	got := b.RequireExplained(t, "c1", "s2", ops.AnswerOneShotSpent, "The trigger s1 consumed it", s1)
	require.Equal(t, s1, got.Taker.EffectID)
	require.Equal(t, s1, b.RequireExplained(t, "c1", "s2", ops.AnswerOneShotSpent).Taker.EffectID)
}

func TestExplain_Loop(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	long := tracker.Cause{}
	for range rows.ChainDepthMax {
		long = long.Then("s0", "c0")
	}
	for card, c := range map[string]struct {
		cause tracker.Cause
		says  string
	}{"c1": {tracker.Cause{}.Then("s1", "c1"), "An earlier launch of this trigger led to the event"}, "c2": {long, "A chain of 8 launches led to"}} {
		b.Change(t, card, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: card, Labels: []string{"bug"}},
				&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, Cause: c.cause}, nil
		})
		b.Relayed(t, card)
		b.Drain(t)
		b.RequireExplained(t, card, "s1", ops.AnswerLoopCut, "would cause a loop", c.says)
	}
	dry, err := b.Explainer().DryRun(t.Context(), enginetest.Tenant, b.Sub(t, "s1"), ops.DryRunParams{})
	require.NoError(t, err)
	require.Equal(t, 2, dry.Fired)
	require.True(t, dry.Verdicts[0].LoopCut)
	require.True(t, dry.Verdicts[1].LoopCut)
}

func TestExplain_NotLaunched(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b)
	require.NoError(t, b.Disable(sub))
	b.Work(t, 1)
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerNotLaunched, "Not started: the trigger was disabled")
	require.Equal(t, trigger.OutcomeSubscriptionDisabled, got.Row.Outcome)
}

// byBot is a bot's labeling.
func byBot(label string) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := enginetest.AddLabel(label)(card, now)
		event.Actor = tracker.Actor{Kind: tracker.ActorBot, ID: "bot9", Name: "hubot"}
		return next, event, err
	}
}

func onKinds(kinds ...tracker.Kind) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.On.Kinds = kinds }
}

// readLog makes a change, and has the tail read its event.
func readLog(t *testing.T, b *enginetest.Bundle, card string, f tracker.Changer) {
	t.Helper()
	b.Change(t, card, f)
	b.Relayed(t, card)
	b.Drain(t)
}

func TestExplain_Condition(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "bug", onKinds(tracker.KindMoved, tracker.KindEdited))
	b.Create(t, "c1", "open", "docs")
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerCondition, "Event 2 (card.edited by mona) did not fire the trigger: ")
	require.EqualValues(t, 2, got.Event.Seq, "the newest")
	require.False(t, got.Verdict.Fires)
	require.Nil(t, got.Row)
	// With kinds the newest event of those decides, whatever came after.
	readLog(t, b, "c1", enginetest.AddLabel("later"))
	got = b.RequireExplained(t, "c1", "s2", ops.AnswerCondition, "Event 2")
	require.EqualValues(t, 3, got.Latest.EventSeq)
	// The failed condition is the first of the verdict's that did not hold.
	if i := slices.IndexFunc(got.Verdict.Conditions, func(c match.Condition) bool { return !c.Held }); i >= 0 {
		require.Equal(t, got.Verdict.Conditions[i], *got.Failed)
	}
	// None of these at all: the card's newest.
	b.Subscribe(t, "s3", "bug", onKinds(tracker.KindDeleted))
	require.EqualValues(t, 3, b.RequireExplained(t, "c1", "s3", ops.AnswerCondition).Event.Seq)
	// What is not in the log yet is the newest, too.
	b.Change(t, "c1", enginetest.Retitle("Third"))
	require.Zero(t, b.RequireExplained(t, "c1", "s2", ops.AnswerCondition, "A change (card.edited by mona)").Event.Seq)
}

func TestExplain_Actor(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug", onKinds(tracker.KindLabeled))
	b.Subscribe(t, "s2", "bug", onKinds(tracker.KindLabeled), func(s *trigger.Subscription) { s.On.Actors = []string{"bot9"} })
	b.Create(t, "c1", "open")
	readLog(t, b, "c1", byBot("bug"))
	b.RequireExplained(t, "c1", "s1", ops.AnswerActor, "ignores changes by the bot hubot")
	b.RequireExplained(t, "c1", "s2", ops.AnswerPending)
	b.Subscribe(t, "s3", "docs", onKinds(tracker.KindLabeled))
	b.RequireExplained(t, "c1", "s3", ops.AnswerCondition)
}

func TestExplain_Edge(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "bug", func(s *trigger.Subscription) { s.On.Actors = []string{"hubot"} })
	b.Subscribe(t, "s3", "bug", func(s *trigger.Subscription) { s.On.BoardID = "b2" })
	b.Create(t, "c1", "open")
	readLog(t, b, "c1", byBot("bug"))
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerEdgeSpent, "event 2 (card.labeled by the bot hubot)", "fires the next time they become true")
	require.EqualValues(t, 2, got.Event.Seq)
	require.EqualValues(t, 3, got.Latest.EventSeq)
	b.RequireExplained(t, "c1", "s2", ops.AnswerEdgeSpent)
	b.RequireExplained(t, "c1", "s3", ops.AnswerEdgeSpent)
}

func TestExplain_EnabledAfter(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.ActiveFromSeq = 1 })
	// That a number is not after another is no proof (T7), and the answer says so.
	b.RequireExplained(t, "c1", "s1", ops.AnswerEnabledAfter, "after event 1", "that very moment", "either side")
	readLog(t, b, "c1", enginetest.AddLabel("docs"))
	b.RequireExplained(t, "c1", "s1", ops.AnswerEnabledAfter)
	// A row is more than any number.
	b.Create(t, "c2", "open", "bug")
	b.Relayed(t, "c2")
	b.Drain(t)
	sub := b.Sub(t, "s1")
	sub.ActiveFromSeq, sub.Revision = 9, 2
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	b.RequireExplained(t, "c2", "s1", ops.AnswerPending)
}

func TestExplain_Disabled(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.Disabled = true })
	b.Create(t, "c1", "open", "bug")
	b.Create(t, "c2", "open", "docs")
	b.Relayed(t, "c1")
	b.Relayed(t, "c2")
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerDisabled, "event 1 (card.created by mona) would have fired it")
	b.RequireExplained(t, "c2", "s1", ops.AnswerDisabled, "would not have fired it anyway")
}

func TestExplain_NotRead(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerNotRead, "is not in the log yet")
	require.Zero(t, got.Event.Seq)
	b.Relayed(t, "c1")
	got = b.RequireExplained(t, "c1", "s1", ops.AnswerNotRead, "Event 1", "The cursor is at event 0")
	require.EqualValues(t, 1, got.Event.Seq)
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
	// In the log, and still on its card: it is there once, with its seq.
	b.Create(t, "c2", "open", "bug")
	b.CrashRelay(t, "c2", "CardPendingRemove:before")
	require.EqualValues(t, 2, b.RequireExplained(t, "c2", "s1", ops.AnswerNotRead).Event.Seq)
}

func TestExplain_Poison(t *testing.T) { explainPoison(t, enginetest.Embedded(t)) }

func explainPoison(t *testing.T, b *enginetest.Bundle) {
	t.Helper()
	b.Subscribe(t, "s1", "bug", onKinds(tracker.Kinds()...))
	b.Subscribe(t, "s2", "docs", onKinds(tracker.Kinds()...))
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	poison := b.PoisonByUnreadableCard(t, "c1")
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerPoison, "Event 2", "could not be processed", "retry the event")
	require.Equal(t, poison.ID, got.Row.ID)
	b.RequireExplained(t, "c1", "s2", ops.AnswerCondition)
}

func TestExplain_ReplayedPoison(t *testing.T) {
	b := enginetest.Embedded(t)
	explainPoison(t, b)
	b.Decide(t, *b.Row(t, trigger.PoisonID(trigger.EventID(enginetest.Tenant, 2))), trigger.ActionReplay)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPoison)
	b.Bot(t, "bot1")
	b.Work(t, 3) // the event, and the two rows that are owed
	b.RequireExplained(t, "c1", "s1", ops.AnswerFired, "Event 2")
	// Poison no more, for one that came later neither.
	b.Subscribe(t, "s3", "bug", onKinds(tracker.Kinds()...), func(s *trigger.Subscription) { s.UpdatedAt = b.Real.Now().Add(time.Minute) })
	b.RequireExplained(t, "c1", "s3", ops.AnswerChangedSince)
}

// A when that fails: its own subscription hears of the poison row and of what
// became of it, another one does not.
func TestExplain_WhenThatFails(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	every := func(s *trigger.Subscription) { s.If, s.On.Kinds = trigger.Conditions{}, tracker.Kinds() }
	b.Subscribe(t, "s1", "", every, enginetest.When(enginetest.FailingCondition))
	b.Create(t, "c1", "open")
	b.Relayed(t, "c1")
	b.Drain(t)
	poison := b.Row(t, trigger.PoisonID(trigger.EventID(enginetest.Tenant, 1)))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerPoison, "Event 1", "subscription s1: when: index out of bounds: 0", "retry the event")
	require.Equal(t, "when: index out of bounds: 0", got.Verdict.Error)
	require.Equal(t, "when", got.Failed.Name)
	require.Contains(t, got.Failed.Found, "an evaluation that failed")
	b.Subscribe(t, "s2", "", every, func(s *trigger.Subscription) { s.ActiveFromSeq = 1 })
	b.RequireExplained(t, "c1", "s2", ops.AnswerEnabledAfter)
	b.Subscribe(t, "s3", "", every, enginetest.When(enginetest.FailingCondition), func(s *trigger.Subscription) { s.ActiveFromSeq = 1 })
	b.RequireExplained(t, "c1", "s3", ops.AnswerEnabledAfter)

	// Replayed, and given up.
	b.Decide(t, *poison, trigger.ActionReplay)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPoison, "is being retried")
	b.Work(t, 1)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPoison, "retry the event")
	b.Decide(t, *b.Row(t, poison.ID), trigger.ActionDiscard)
	b.RequireExplained(t, "c1", "s1", ops.AnswerDiscarded, "Event 1 (card.created by mona) could not be processed", "cli:mona discarded it")

	// It fails since an edit alone: there is no row of it.
	b.Subscribe(t, "s4", "", every, enginetest.When(`card.title == "another"`))
	b.Create(t, "c2", "open")
	b.Relayed(t, "c2")
	b.Edit(t, "s1", func(s *trigger.Subscription) { s.Disabled = true })
	b.Edit(t, "s3", func(s *trigger.Subscription) { s.Disabled = true })
	b.Drain(t)
	b.RequireExplained(t, "c2", "s4", ops.AnswerCondition)
	b.Edit(t, "s4", enginetest.When(enginetest.FailingCondition))
	got = b.RequireExplained(t, "c2", "s4", ops.AnswerEvaluation, "event 2", "the evaluation failed (when: index out of bounds: 0)")
	require.Nil(t, got.Row)
	// One that this version can't compile.
	b.Edit(t, "s4", enginetest.When(`card.of_a_newer_version == "x"`))
	b.RequireExplained(t, "c2", "s4", ops.AnswerEvaluation, "can't be evaluated: when: line 1, column 5")
}

func TestExplain_Evaluation(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	seq, err := b.Allocate(ctx, enginetest.Tenant, 1)
	require.NoError(t, err)
	bare := b.LateEvent(seq)
	bare.After = nil
	require.NoError(t, b.Real.EventInsertMany(ctx, enginetest.Tenant, []trigger.Event{bare}))
	b.RequireExplained(t, "late", "s1", ops.AnswerNotRead, "can't be evaluated now")
	b.Drain(t)
	got := b.RequireExplained(t, "late", "s1", ops.AnswerEvaluation, "the card was deleted")
	require.NotEmpty(t, got.Verdict.Error)
	// It stays the one that decides while later ones don't concern anybody.
	seq, err = b.Allocate(ctx, enginetest.Tenant, 1)
	require.NoError(t, err)
	later := b.LateEvent(seq)
	later.Kind, later.After = tracker.KindEdited, &tracker.Snapshot{BoardID: "b1", ColumnID: "open"}
	require.NoError(t, b.Real.EventInsertMany(ctx, enginetest.Tenant, []trigger.Event{later}))
	require.EqualValues(t, 1, b.RequireExplained(t, "late", "s1", ops.AnswerEvaluation).Event.Seq)
	dry, err := b.Explainer().DryRun(ctx, enginetest.Tenant, b.Sub(t, "s1"), ops.DryRunParams{})
	require.NoError(t, err)
	require.Contains(t, dry.Verdicts[1].Error, "the card was deleted")
}

func TestExplain_ChangedSince(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := b.Subscribe(t, "s1", "docs")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerCondition)
	sub.If.LabelsAll, sub.Revision, sub.UpdatedAt = []string{"bug"}, 2, b.Real.Now().Add(time.Second)
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	b.RequireExplained(t, "c1", "s1", ops.AnswerChangedSince, "edited after it")
	// A discard is of what was held, not of all that came before it.
	_, _, err := b.DeadLetters().SubscriptionDiscard(t.Context(), enginetest.Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	sub = b.Sub(t, "s1")
	sub.Revision, sub.UpdatedAt = sub.Revision+1, b.Real.Now().Add(time.Second)
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	b.RequireExplained(t, "c1", "s1", ops.AnswerChangedSince)
	// What it was like then is not guessed where the event does not fire it either.
	sub = b.Sub(t, "s1")
	sub.If.LabelsAll, sub.Revision, sub.UpdatedAt = []string{"wip"}, sub.Revision+1, b.Real.Now().Add(time.Second)
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerCondition, `Event 1 (card.created by mona) did not fire the trigger: it has no wip. It fires when the card `)
	require.Len(t, got.Notes, 1)
	require.Contains(t, got.Notes[0], "edited later")
}

func TestExplain_ChangedSubscriptionKeepsARow(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b)
	b.Work(t, 1)
	sub.If.LabelsAll, sub.Revision = []string{"docs"}, 2
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerFired)
	require.Contains(t, got.Notes, "The trigger has been edited since: that event would not fire it now.")
	require.EqualValues(t, 1, got.Latest.EventSeq)
	require.False(t, got.Latest.Fires)
}

func TestExplain_NotKept(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "docs")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerCondition)
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	require.Empty(t, b.Events(t))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerEventNotKept, "events have expired")
	require.Nil(t, got.Event)
	require.Nil(t, got.Verdict)
}

func TestExplain_SinceBeforeTheKeptEvents(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	b.Pass(-maintenance.EventRetentionDefault - time.Hour)
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "docs")
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerEventNotKept, "since before the oldest stored event")
	require.Equal(t, "bug", got.Relabel)
	b.RequireExplained(t, "c1", "s2", ops.AnswerCondition)
}

// An issue had the label before its first delivery came.
func TestExplain_TrueBeforeTheCardWasSeen(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	readLog(t, b, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "Old", Labels: []string{"bug", "docs"}}
		before := card.Snapshot()
		before.Labels = []string{"bug"}
		return card, &tracker.BoardEvent{Kind: tracker.KindLabeled, Actor: enginetest.Mona, Added: []string{"docs"}, Before: before}, nil
	})
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerAlreadyTrue, `remove the label "bug" and add it again`)
	require.Equal(t, "bug", got.Relabel)
}

// A card was imported into the column for which the subscription waits.
func TestExplain_ImportedIntoTheColumn(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "", func(s *trigger.Subscription) { s.On.BoardID, s.On.To, s.If.LabelsAll = "b1", "ready", nil })
	b.Subscribe(t, "s2", "bug", func(s *trigger.Subscription) { s.On.BoardID, s.On.To = "b1", "ready" })
	readLog(t, b, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "ready", Title: "Old"}, &tracker.BoardEvent{Kind: tracker.KindImported, Actor: tracker.Actor{Kind: tracker.ActorSystem}, ToColumn: "ready"}, nil
	})
	b.RequireExplained(t, "c1", "s1", ops.AnswerAlreadyTrue, "was in this column before triggerd first saw it")
	b.RequireExplained(t, "c1", "s2", ops.AnswerCondition)
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	b.RequireExplained(t, "c1", "s1", ops.AnswerAlreadyTrue)
}

func TestExplain_RowOutlivesItsEvent(t *testing.T) {
	b := enginetest.Embedded(t)
	explainFailed(t, b)
	b.Pass(maintenance.EventRetentionDefault + time.Hour)
	b.Clean(t)
	require.Empty(t, b.Events(t))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerFailed, "status 400")
	require.Contains(t, got.Notes, "The event has expired, but its launch is still stored.")
	require.EqualValues(t, 1, got.Event.Seq)
	require.Nil(t, got.Verdict)
	b.RequireExplained(t, "c2", "s1", ops.AnswerCardUnknown)
}

func TestExplain_Unknown(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	b.RequireExplained(t, "c9", "s1", ops.AnswerCardUnknown)
	// One that is gone is not unknown while its events are there.
	b.Remove(t, "c1")
	b.Relayed(t, "c1")
	b.Drain(t)
	_, err := tracker.CardGet(t.Context(), b.Real, enginetest.Tenant, "c1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
}

func TestExplain_NobodyKnows(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	head := b.Head(t)
	next := *head
	next.Cursor = 1
	moved, err := b.Real.HeadUpdate(t.Context(), head, &next, 0)
	require.NoError(t, err)
	require.True(t, moved)
	b.RequireExplained(t, "c1", "s1", ops.AnswerUnexplained, "no launch exists")
}

func TestExplain_Features(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := owing(t, b)
	sub.Requires, sub.Revision = []string{"telepathy"}, 2
	require.NoError(t, b.Real.Subscriptions().Save(t.Context(), sub))
	b.RequireExplained(t, "c1", "s1", ops.AnswerUnknownFeatures, "telepathy")
}

func TestExplain_TellsOfTheNewestEventToo(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	readLog(t, b, "c1", enginetest.Retitle("Other"))
	got := b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
	require.EqualValues(t, 1, got.Event.Seq)
	require.EqualValues(t, 2, got.Latest.EventSeq)
	require.False(t, got.Latest.Fires)
}

func TestExplain_ManySubscriptions(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	const n = ops.ExplainSubscriptionsMax + 5
	for i := range n {
		b.Subscribe(t, fmt.Sprintf("s%03d", i), []string{"bug", "docs"}[i%2])
	}
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	all, more, err := b.Explainer().ExplainAll(t.Context(), enginetest.Tenant, "c1", "")
	require.NoError(t, err)
	require.True(t, more)
	require.Len(t, all, ops.ExplainSubscriptionsMax)
	for i, e := range all {
		require.Equal(t, fmt.Sprintf("s%03d", i), e.Subscription)
		require.Equal(t, []ops.Answer{ops.AnswerPending, ops.AnswerCondition}[i%2], e.Answer)
	}
	all, more, err = b.Explainer().ExplainAll(t.Context(), enginetest.Tenant, "c1", all[len(all)-1].Subscription)
	require.NoError(t, err)
	require.False(t, more)
	require.Len(t, all, 5)

	// Without time each page has one subscription, and none is left out.
	hurried := b.Explainer()
	hurried.Time = 0
	for i := range n {
		page, more, err := hurried.ExplainAll(t.Context(), enginetest.Tenant, "c1", fmt.Sprintf("s%03d", i-1))
		require.NoError(t, err)
		require.Len(t, page, 1)
		require.Equal(t, fmt.Sprintf("s%03d", i), page[0].Subscription)
		require.Equal(t, i < n-1, more)
	}
	b.Change(t, "c1", enginetest.Retitle("Other"))
	b.Relayed(t, "c1")
	cut, err := hurried.Explain(t.Context(), enginetest.Tenant, "c1", "s001")
	require.NoError(t, err)
	require.Contains(t, cut.Notes, "Only the card's newest 1 events were considered.")
}

func TestExplain_NoSuchSubscription(t *testing.T) {
	b := enginetest.Embedded(t)
	owing(t, b)
	_, err := b.Explainer().Explain(t.Context(), enginetest.Tenant, "c1", "s9")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Explainer().Explain(t.Context(), "other", "c1", "s1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Explainer().SubscriptionLog(t.Context(), "other", "s1", 0, 10)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	all, more, err := b.Explainer().ExplainAll(t.Context(), "other", "c1", "")
	require.NoError(t, err)
	require.Empty(t, all)
	require.False(t, more)
}

func TestExplain_ALaterCommandHidesNoEarlierOne(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "go", func(s *trigger.Subscription) { s.On.Command = "due" })
	b.Create(t, "c1", "open", "go")
	b.Comment(t, "c1", "m1", "/label bug\n/due 3d")
	b.Comment(t, "c1", "m2", "/due-soon")
	b.Comment(t, "c1", "m3", "/assign ana")
	b.Relayed(t, "c1")
	b.Drain(t)
	b.RequireExplained(t, "c1", "s1", ops.AnswerPending)
}
