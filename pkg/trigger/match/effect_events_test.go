package match_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// toldOf is an event that tells of a failed row.
func toldOf(kind tracker.Kind) *trigger.Event {
	card := &tracker.Snapshot{BoardID: "b1", ColumnID: "ready", Labels: []string{"ship-it"}}
	return &trigger.Event{
		TenantID: "acme", Seq: 7, Source: trigger.SourceCustom,
		BoardEvent: tracker.BoardEvent{EID: "custom:" + string(kind) + ":x:y", Kind: kind, CardID: "c1", BoardID: "b1", Before: card, After: card},
		Payload:    `{"effect":"acme/000000000001|s1","kind":"launch","state":"failed","reason":"permanent","subscription":"s1~m2x7ab","bot":"bot2~k3f9x2","attempts":2,"error":"status 400"}`,
	}
}

func TestEventsThatTellOfRows(t *testing.T) {
	t.Parallel()
	failed, reconcile := toldOf(trigger.KindEffectFailed), toldOf(trigger.KindEffectReconcile)
	moved := &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{Kind: tracker.KindMoved, BoardID: "b1", After: failed.After, Actor: tracker.Actor{Kind: tracker.ActorHuman}}}
	kinds := func(k ...tracker.Kind) trigger.EventFilter { return trigger.EventFilter{Kinds: k} }
	unknown := *failed
	unknown.Before = nil
	for name, c := range map[string]struct {
		sub  trigger.Subscription
		e    *trigger.Event
		want bool
	}{
		"by its kind":                 {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed)}}, failed, true},
		"by the other kind":           {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed)}}, reconcile, false},
		"with the source":             {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindEffectReconcile}, Sources: []trigger.Source{trigger.SourceCustom}}}}, reconcile, true},
		"the card's state":            {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), If: trigger.Conditions{LabelsAll: []string{"Ship-It"}}}}, failed, true},
		"not the card's state":        {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), If: trigger.Conditions{LabelsNone: []string{"ship-it"}}}}, failed, false},
		"conditions alone: no edge":   {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"ship-it"}}}}, failed, false},
		"nor with an edge in it":      {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"ship-it"}}}}, &unknown, false},
		"when, of the row":            {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), When: `event.effect.reason == "permanent" && event.effect.subscription == "s1"`}}, failed, true},
		"when, of another row":        {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), When: `event.effect.bot in ["bot1"] || event.effect.attempts > 2`}}, failed, false},
		"when, whether there is one":  {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), When: `has(event.effect) && !has(event.effect.projection)`}}, failed, true},
		"when, on a change of a card": {trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(tracker.KindMoved), When: `has(event.effect) || event.effect.id != ""`}}, moved, false},
	} {
		m, err := match.New(&c.sub)
		require.NoError(t, err, name)
		got, err := m.Match(c.e)
		require.NoError(t, err, name)
		require.Equal(t, c.want, got, name)
		require.Equal(t, c.want, m.Verdict(c.e).Fires, name)
	}
	m, err := match.New(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"ship-it"}}}})
	require.NoError(t, err)
	require.Contains(t, m.Verdict(&unknown).Summary, "wanted a change of the card, found effect.failed")
	broken := *failed
	broken.Payload = "{"
	m, err = match.New(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: kinds(trigger.KindEffectFailed), When: `event.effect.id == "" && !has(event.effect)`}})
	require.NoError(t, err)
	fires, err := m.Match(&broken)
	require.NoError(t, err)
	require.True(t, fires)
}
