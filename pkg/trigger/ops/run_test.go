package ops_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// runSubscription runs a subscription for mona.
func runSubscription(t *testing.T, b *enginetest.Bundle, sub, card, id string) (effectID string, err error) {
	t.Helper()
	dead := ops.NewDeadLetters(b.Faults, b.Board, b.Tail.Logger)
	return dead.SubscriptionRun(t.Context(), ops.RunParams{TenantID: enginetest.Tenant, SubscriptionID: sub, CardID: card, Actor: enginetest.Mona, ID: id, Asked: time.Now()})
}

// A person runs a subscription: it launches once for each request, whatever its conditions say,
// also if it is paused or disabled. No other subscription fires.
func TestRun_WhateverTheConditionsSay(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.If.Columns, s.On.BoardID = []string{"done"}, "b1" })
	b.Subscribe(t, "paused", "bug", func(s *trigger.Subscription) { s.Paused, s.PausedBy = true, "mona" })
	b.Subscribe(t, "disabled", "bug", func(s *trigger.Subscription) { s.Disabled = true })
	b.Subscribe(t, "all", "bug", func(s *trigger.Subscription) {
		s.If, s.On.Kinds = trigger.Conditions{}, []tracker.Kind{tracker.KindEdited}
	})
	b.Create(t, "c1", "open")
	b.Relayed(t, "c1")
	b.Drain(t)
	for _, sub := range []string{"s1", "paused", "disabled"} {
		first, err := runSubscription(t, b, sub, "c1", sub)
		require.NoError(t, err)
		b.Drain(t)
		again, err := runSubscription(t, b, sub, "c1", sub)
		require.NoError(t, err)
		require.Equal(t, first, again, "the same request")
		b.Drain(t)
		b.Work(t, 1)
		require.Equal(t, trigger.OutcomeLaunched, b.Row(t, first).Outcome)
	}
	require.Len(t, b.Rows(t), 3)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(b.Launches.All()[0].Body), &body))
	require.Equal(t, trigger.KindSubscriptionRun, body.Event.Kind)
	require.Equal(t, enginetest.Mona, body.Event.Actor)
	require.Equal(t, "c1", body.Card.ID)

	b.RequireExplained(t, "c1", "s1", ops.AnswerFired, "(subscription.run by mona) fired the trigger. Started")
	b.RequireExplained(t, "c1", "disabled", ops.AnswerFired)
	b.RequireExplained(t, "c1", "all", ops.AnswerCondition, "(card.created by mona) did not fire the trigger. It fires when the card is edited")
	_, err := runSubscription(t, b, "s1", "", "x")
	require.ErrorContains(t, err, "card: is required")
	_, err = runSubscription(t, b, "s1", "nobody", "x")
	require.ErrorContains(t, err, "card: card not found")
	_, err = runSubscription(t, b, "nobody", "c1", "x")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

// A run uses the label of the card, if it is there, as any launch does (W7, one-shot labels).
func TestRun_OneShotLabels(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", enginetest.OneShot("ship-it"), func(s *trigger.Subscription) { s.If.Columns, s.On.BoardID = []string{"ready"}, "b1" })
	b.Create(t, "c1", "open", "ship-it")
	b.Relayed(t, "c1")
	b.Drain(t)
	require.Empty(t, b.Rows(t), "it is not in the column")
	id, err := runSubscription(t, b, "s1", "c1", "1")
	require.NoError(t, err)
	b.Drain(t)
	b.Work(t, 1)
	require.True(t, b.Row(t, id).ConsumeMarked)
	require.False(t, b.Card(t, "c1").HasLabel("ship-it"))
	id, err = runSubscription(t, b, "s1", "c1", "2")
	require.NoError(t, err)
	b.Drain(t)
	b.Work(t, 1)
	require.Equal(t, trigger.OutcomeLaunched, b.Row(t, id).Outcome, "without the label, too")
}

// The storm guard counts runs, and what it has paused can't be run: a bot with a person's token
// could otherwise go on for ever.
func TestRun_TheStormGuardEndsALoop(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	three := 3
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = &three })
	b.Create(t, "c1", "open")
	b.Relayed(t, "c1")
	for i := range 4 {
		_, err := runSubscription(t, b, "s1", "c1", string(rune('a'+i)))
		require.NoError(t, err)
		b.Drain(t)
	}
	_, err := runSubscription(t, b, "s1", "c1", "z")
	require.ErrorContains(t, err, "the storm guard has paused it")
	require.ErrorIs(t, err, tracker.ErrConflict)
}

// A request that is sent again an hour later does not run twice, even if its event has left the
// log, and not for the first time.
func TestRun_AnOldRequest(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open")
	b.Relayed(t, "c1")
	dead := ops.NewDeadLetters(b.Faults, b.Board, b.Tail.Logger)
	p := ops.RunParams{TenantID: enginetest.Tenant, SubscriptionID: "s1", CardID: "c1", Actor: enginetest.Mona, ID: "old", Asked: time.Now()}
	_, err := dead.SubscriptionRun(t.Context(), p)
	require.NoError(t, err)
	p.Asked = time.Now().Add(-time.Hour)
	_, err = dead.SubscriptionRun(t.Context(), p)
	require.NoError(t, err)
	last := b.Events(t)[len(b.Events(t))-1]
	require.NoError(t, b.Real.EventRemoveMany(t.Context(), enginetest.Tenant, []int64{last.Seq}))
	_, err = dead.SubscriptionRun(t.Context(), p)
	require.ErrorContains(t, err, "this request expired")
}
