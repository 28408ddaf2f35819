package storetest

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) fleet(t *testing.T, now time.Time, most int, pauses ...trigger.Pause) trigger.FleetNumbers {
	t.Helper()
	n, err := b.store.FleetCount(t.Context(), now, pauses, most)
	require.NoError(t, err)
	return n
}

// laneRow is a row of a state in a lane.
func laneRow(n int, state trigger.State, lane string, notBefore time.Time) trigger.Effect {
	r := effect(n, lane, notBefore)
	r.State = state
	if state == trigger.StateClaimed {
		r.ClaimID = uuid.NewString()
	}
	return r
}

func (b *suite) TestFleet_CountsRowsOfEachState(t *testing.T) {
	now := b.store.Now()
	ago, soon := now.Add(-time.Minute), now.Add(time.Minute)
	none := b.fleet(t, now, 100)
	require.Len(t, none.Effects, len(trigger.FleetStates()))
	for state, n := range none.Effects {
		require.Zero(t, n, state)
	}
	require.Zero(t, none.OldestReadySeconds)

	const lane, other = "bot:bot1", "bot:bot2"
	odd := laneRow(12, trigger.StatePending, lane, ago)
	odd.Kind = "of another version"
	b.materialize(t,
		laneRow(1, trigger.StatePending, lane, ago), laneRow(2, trigger.StatePending, lane, ago.Add(-time.Second)), laneRow(3, trigger.StatePending, other, now),
		laneRow(4, trigger.StatePending, lane, soon), laneRow(5, trigger.StateClaimed, lane, soon), laneRow(6, trigger.StateClaimed, lane, ago.Add(-time.Hour)),
		laneRow(7, trigger.StateFailed, lane, ago), laneRow(8, trigger.StateReconcile, lane, ago), laneRow(9, trigger.StateHeld, lane, ago),
		laneRow(10, trigger.StateDone, lane, ago), laneRow(11, trigger.StateDiscarded, lane, ago), odd,
		laneRow(13, trigger.StatePending, "projection:p1", now), laneRow(14, trigger.StateRunning, lane, soon),
	)
	for i, reason := range []trigger.Reason{trigger.ReasonOrder, trigger.ReasonOrder, trigger.ReasonNotDue, trigger.ReasonBlocked} {
		row := laneRow(20+i, trigger.StateWaiting, lane, ago)
		row.Reason, row.OrderKey = reason, "s1"
		b.materialize(t, row)
	}
	madeGood := laneRow(98, trigger.StateFailed, "bot:zz", now)
	madeGood.MadeGoodBy = "a later row"
	madeGood.Members = trigger.MemberShared
	b.materialize(t, madeGood)
	ofMembers, err := b.store.EffectList(t.Context(), trigger.EffectQuery{
		TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed, ByMember: true}, Limit: 10,
	})
	require.NoError(t, err)
	require.Len(t, ofMembers, 1)
	require.Equal(t, trigger.MemberShared, ofMembers[0].Members)
	for unresolved, n := range map[bool]int{false: 2, true: 1} {
		failed, err := b.store.EffectList(t.Context(), trigger.EffectQuery{
			TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed, Unresolved: unresolved}, Limit: 10,
		})
		require.NoError(t, err)
		require.Len(t, failed, n)
	}
	want := map[string]int64{
		trigger.FleetReady: 5, trigger.FleetPaused: 0, trigger.FleetRetrying: 1, trigger.FleetInFlight: 1, trigger.FleetExpired: 1,
		trigger.FleetRunning: 1, trigger.FleetFailed: 1, trigger.FleetReconcile: 1, trigger.FleetHeld: 1, trigger.FleetOrdered: 2,
	}
	got := b.fleet(t, now, 100)
	require.Equal(t, want, got.Effects)
	require.InDelta(t, 61, got.OldestReadySeconds, 1e-6)
	require.Empty(t, got.Capped)

	// What is held up on purpose waits for nobody, whatever is paused.
	for _, p := range []struct {
		pause         trigger.Pause
		ready, paused int64
	}{
		{trigger.Pause{TenantID: tenant, BotID: "bot1"}, 2, 3},
		{trigger.Pause{TenantID: tenant}, 1, 4},
		{trigger.Pause{TenantID: "other"}, 5, 0},
		{trigger.Pause{}, 1, 4}, // a projection goes on
	} {
		got := b.fleet(t, now, 100, p.pause)
		want[trigger.FleetReady], want[trigger.FleetPaused] = p.ready, p.paused
		require.Equal(t, want, got.Effects, "%+v", p.pause)
		if p.paused > 0 {
			require.Zero(t, got.OldestReadySeconds, "%+v", p.pause)
		}
	}
}

func (b *suite) TestFleet_CountsHeadsAndSubscriptions(t *testing.T) {
	ctx := t.Context()
	for i, name := range []string{"t1", "t2", "t3"} {
		_, err := b.allocate(ctx, name, 3*i+1)
		require.NoError(t, err)
	}
	require.True(t, b.advance(t, "t1", 0, 1))
	require.True(t, b.advance(t, "t3", 0, 2))
	b.putOff(t, "t3")
	b.subscribe(t, "s1", "go")
	b.subscribe(t, "s2", "go", func(s *trigger.Subscription) { s.Paused, s.PausedBy = true, "mona" })
	for _, id := range []string{"s3", "s4"} {
		b.subscribe(t, id, "go", func(s *trigger.Subscription) { s.Paused, s.PausedBy = true, trigger.StormGuard })
	}
	got := b.fleet(t, b.store.Now(), 100)
	require.Equal(t, []int64{2, 9, 5}, []int64{got.TenantsBehind, got.Lag, got.LagWorst})
	require.Equal(t, map[string]int64{trigger.PausedByGuard: 2, trigger.PausedByPerson: 1}, got.PausedSubscriptions)
	require.Empty(t, got.Capped)

	cut := b.fleet(t, b.store.Now(), 2)
	require.EqualValues(t, 2, cut.TenantsBehind)
	require.Equal(t, []string{trigger.FleetTenantsBehind, trigger.FleetPausedSubscriptions}, cut.Capped)
}

func (b *suite) TestFleet_NumbersAreCutOff(t *testing.T) {
	now := b.store.Now()
	for i := range 5 {
		b.materialize(t, laneRow(2*i+1, trigger.StatePending, "bot:bot1", now), laneRow(2*i+2, trigger.StateFailed, "bot:bot1", now))
	}
	b.materialize(t, laneRow(99, trigger.StateReconcile, "bot:zz", now), laneRow(100, trigger.StateClaimed, "bot:zz", now.Add(time.Hour)))
	got := b.fleet(t, now, 3)
	require.EqualValues(t, 3, got.Effects[trigger.FleetReady])
	require.EqualValues(t, 3, got.Effects[trigger.FleetFailed])
	require.EqualValues(t, 1, got.Effects[trigger.FleetReconcile], "many rows of one state hide none of another")
	require.EqualValues(t, 1, got.Effects[trigger.FleetInFlight])
	require.Equal(t, []string{trigger.FleetReady, trigger.FleetFailed}, got.Capped)
}

// subscribe makes an enabled subscription that fires when a card comes to
// carry the label.
func (b *suite) subscribe(t *testing.T, id, label string, with ...func(*trigger.Subscription)) *trigger.Subscription {
	t.Helper()
	s := &trigger.Subscription{
		TenantID: tenant, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot1", If: trigger.Conditions{LabelsAll: []string{label}}},
	}
	for _, f := range with {
		f(s)
	}
	require.NoError(t, b.store.Subscriptions().Save(t.Context(), s))
	return s
}
