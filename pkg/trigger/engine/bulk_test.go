package engine

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW31_WhatIsBulkWork(t *testing.T) {
	t.Parallel()
	clock := boardmem.New()
	sub := &trigger.Subscription{TenantID: "acme", ID: "stale", SubscriptionSpec: trigger.SubscriptionSpec{Idle: "1d"}}
	card := &tracker.Card{ID: "c"}
	scheduled, manual := sub.ScheduledSweep(clock.Now()), sub.ManualSweep("1", tracker.Actor{}, clock.Now())
	change := func(kind tracker.Kind, bulk string) trigger.Event {
		return trigger.Event{BoardEvent: tracker.BoardEvent{CardID: card.ID, Kind: kind, Bulk: bulk}}
	}
	for name, c := range map[string]struct {
		event trigger.Event
		bulk  bool
	}{
		"a sweep":                       {scheduled.Event(sub, card), true},
		"a run for all cards":           {manual.Event(sub, card), true},
		"a backfill":                    {trigger.TimerEvent(sub, card), true},
		"an import":                     {change(tracker.KindImported, ""), true},
		"an undo":                       {change(tracker.KindMoved, "undo:1"), true},
		"a digest":                      {scheduled.Event(sub, nil), false},
		"a timer after activity":        {trigger.RestartEvent(sub, new(change(tracker.KindMoved, ""))), false},
		"a person's move of some cards": {change(tracker.KindMoved, uuid.NewString()), false},
	} {
		require.Equal(t, c.bulk, rows.New(sub, &c.event, clock).Bulk, name)
	}
}

// Version 0.6.0 has stored its timers among the ordinary actions.
func TestW31_AnEarlierTimerJoinsTheBulkLane(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	row := trigger.Effect{
		ID: "acme:1", TenantID: "acme", Kind: trigger.KindAction, Lane: trigger.LaneActions, State: trigger.StateClaimed, ClaimID: "1",
		SubscriptionID: "stale", Event: trigger.TimerEvent(&trigger.Subscription{}, &tracker.Card{ID: "c"}),
	}
	_, err := store.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
	require.NoError(t, err)
	v := &Evaluator{Board: &Board{Clock: store}, Store: store, Config: store}
	require.Equal(t, Evaluation{Wait: time.Millisecond}, v.Evaluate(t.Context(), &row))
	stored, err := store.EffectGet(t.Context(), "acme", row.ID)
	require.NoError(t, err)
	require.True(t, stored.Bulk)
	require.Equal(t, "bulk:actions::stale", stored.Lane)
}
