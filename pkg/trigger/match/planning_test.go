package match

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPlanningInExpressions(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	local := &tracker.Card{CreatedAt: now.Add(-time.Hour)}
	issue := &tracker.Card{CreatedAt: now, OpenedAt: now.AddDate(-2, 0, 0), Planning: tracker.Planning{Milestone: "v1", Type: "Bug"}}
	e := &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{Kind: tracker.KindMoved, At: now, Before: local.Snapshot(), After: issue.Snapshot()}}
	for _, when := range []string{
		`card.milestone == "v1" && card.type == "Bug" && card.priority != "High"`,
		`has(card.milestone) && !has(card.priority) && !has(event.before.milestone)`,
		`card.created_at < event.at - duration("8760h") && date(card.created_at, "%F") == "2025-01-01"`,
		`event.at - event.before.created_at == duration("1h")`,
	} {
		m, err := New(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}, When: when}})
		require.NoError(t, err, when)
		fires, err := m.Match(e)
		require.NoError(t, err, when)
		require.True(t, fires, when)
	}
}

func TestW15_APlanningFieldCountsLikeALabel(t *testing.T) {
	t.Parallel()
	m := Stored(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{When: `card.priority == "High"`}})
	eve := tracker.Account{Login: "eve", Presumed: tracker.Outsider}
	card := &tracker.Card{}
	causeAfter := func(by tracker.Account, planning tracker.Planning) tracker.Account {
		e := &tracker.BoardEvent{Kind: tracker.KindPlanningChanged, Account: by, Before: card.Snapshot()}
		card.Planning = planning
		card.TrackSetters(e)
		return m.SweepEvent(&trigger.Sweep{}, card).Account
	}
	causeAfter(tracker.Account{}, tracker.Planning{Priority: "Low"})
	require.Equal(t, eve, causeAfter(eve, tracker.Planning{Priority: "High"}))
	require.Equal(t, eve, causeAfter(tracker.Account{}, tracker.Planning{Priority: "High", Type: "Bug"}), "the type is not required")
	causeAfter(eve, tracker.Planning{Priority: "Low"})
	require.Zero(t, causeAfter(tracker.Account{}, tracker.Planning{Priority: "High"}))
}
