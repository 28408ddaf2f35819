package ops_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestStats(t *testing.T) {
	b := enginetest.Embedded(t)
	subs := []trigger.Subscription{*b.Subscribe(t, "s1", "a"), *b.Subscribe(t, "s2", "b")}
	ago := func(age time.Duration) func(*trigger.Effect) {
		return func(row *trigger.Effect) {
			row.CreatedAt, row.CardID, row.Event.Card = row.CreatedAt.Add(-age), "c1", "b1-1"
		}
	}
	const day = 24 * time.Hour
	b.RowIn(t, 1, trigger.StateFailed, ago(9*day))
	b.RowIn(t, 2, trigger.StateReconcile, ago(6*day+time.Hour))
	b.RowIn(t, 3, trigger.StateHeld, ago(day+time.Hour))
	b.RowIn(t, 4, trigger.StateDone, ago(day+time.Minute), func(row *trigger.Effect) { row.Outcome = trigger.OutcomeOneShotSpent })
	b.RowIn(t, 5, trigger.StateFailed, ago(time.Minute))
	last := b.RowIn(t, 6, trigger.StatePending, ago(0))
	got, err := b.Explainer().Stats(t.Context(), enginetest.Tenant, subs)
	require.NoError(t, err)
	require.Equal(t, []ops.SubscriptionStats{
		{
			Name: "s1", Last: &ops.FiredBrief{Effect: last.ID, At: last.CreatedAt, CardID: "c1", Card: "b1-1"},
			Days: []int{1, 0, 0, 0, 0, 2, 2}, DaysFailed: []int{1, 0, 0, 0, 0, 0, 1}, Waiting: 1, Failed: 2, Unclear: 1, Held: 1, Unsent: 1,
		},
		{Name: "s2", Days: make([]int, 7), DaysFailed: make([]int, 7)},
	}, got)

	// Not more than 500 are counted.
	rows := make([]trigger.Effect, 500)
	for i := range rows {
		rows[i] = enginetest.Effect(i+7, enginetest.Lane, b.Real.Now())
	}
	b.Materialize(t, rows...)
	got, err = b.Explainer().Stats(t.Context(), enginetest.Tenant, subs)
	require.NoError(t, err)
	require.Equal(t, []int{0, 0, 0, 0, 0, 0, 500}, got[0].Days)
	require.True(t, got[0].AtLeast)
	require.False(t, got[1].AtLeast)
}

func TestStats_ATimerCountsWhenItFires(t *testing.T) {
	b := enginetest.Embedded(t)
	sub := *b.Subscribe(t, "s1", "a")
	sub.Idle = "60d"
	fired := b.RowIn(t, 1, trigger.StateDone, func(row *trigger.Effect) {
		row.Outcome = trigger.OutcomeLaunched
		row.ClaimedAt = row.CreatedAt
		row.CreatedAt = row.CreatedAt.AddDate(0, 0, -60)
	})
	b.RowIn(t, 2, trigger.StateDone, func(row *trigger.Effect) { row.Outcome = trigger.OutcomeNoLongerMatches })
	b.RowIn(t, 3, trigger.StateWaiting)
	got, err := b.Explainer().Stats(t.Context(), enginetest.Tenant, []trigger.Subscription{sub})
	require.NoError(t, err)
	require.Equal(t, ops.SubscriptionStats{
		Name: "s1", Last: &ops.FiredBrief{Effect: fired.ID, At: fired.ClaimedAt, CardID: fired.CardID},
		Days: []int{0, 0, 0, 0, 0, 0, 1}, DaysFailed: make([]int, 7), Later: 1,
	}, got[0])
}

// With a time, a dry run has one answer for each card.
func TestDryRun_ByTime(t *testing.T) {
	b := enginetest.Embedded(t)
	s := draft("bug")
	s.On.BoardID, s.If.Columns = "b1", []string{"ready"}
	b.Create(t, "fires", "ready")
	b.Change(t, "fires", enginetest.AddLabel("bug"))
	b.Change(t, "fires", enginetest.DropLabel("bug"))
	b.Create(t, "near", "ready", "docs")
	b.Change(t, "near", enginetest.MoveTo("open"))
	b.Create(t, "far", "open", "docs")
	b.Create(t, "again", "ready", "bug")
	for i := range 110 {
		b.Change(t, "again", enginetest.Retitle(fmt.Sprint("Title ", i)))
		b.Relayed(t, "again")
	}
	for _, card := range []string{"fires", "near", "far"} {
		b.Relayed(t, card)
	}
	run := func(x *ops.Explainer, p ops.DryRunParams) (*ops.DryRun, []string) {
		got, err := x.DryRun(t.Context(), enginetest.Tenant, s, p)
		require.NoError(t, err)
		var cards []string
		for _, v := range got.Verdicts {
			cards = append(cards, v.CardID)
		}
		return got, cards
	}
	got, cards := run(b.Explainer(), ops.DryRunParams{Since: time.Hour})
	require.Equal(t, []string{"fires", "again", "near", "far"}, cards)
	require.Equal(t, []int{2, 1, 4}, []int{got.Fired, got.Near, got.Cards})
	require.EqualValues(t, "card.labeled", got.Verdicts[0].EventKind, "the event that fires, and not a later one")
	require.EqualValues(t, "card.created", got.Verdicts[1].EventKind)
	require.Equal(t, "Card again", got.Verdicts[1].Title)
	require.EqualValues(t, "card.created", got.Verdicts[2].EventKind, "then it was in the column")
	require.WithinDuration(t, b.Real.Now().Add(-time.Hour), got.From, time.Minute)

	got, cards = run(b.Explainer(), ops.DryRunParams{Since: time.Hour, Last: 1})
	require.Equal(t, []string{"fires"}, cards)
	require.Equal(t, 4, got.Cards)
	_, cards = run(b.Explainer(), ops.DryRunParams{Since: time.Hour, CardID: "near"})
	require.Equal(t, []string{"near"}, cards)
	logged := b.Real.Now()
	require.Eventually(t, func() bool { return b.Real.Now().Sub(logged) > time.Millisecond }, wait.Deadline, time.Millisecond, "the store's clock counts milliseconds")
	_, cards = run(b.Explainer(), ops.DryRunParams{Since: time.Nanosecond})
	require.Empty(t, cards, "all events are older")

	// A move elsewhere is not near.
	s.On, s.If = trigger.EventFilter{BoardID: "b1", To: "open"}, trigger.Conditions{}
	got, cards = run(b.Explainer(), ops.DryRunParams{Since: time.Hour})
	require.Equal(t, []string{"far", "near"}, cards[:2])
	require.Equal(t, []int{2, 0, 4}, []int{got.Fired, got.Near, got.Cards})
	s.On.BoardID = "b2"
	got, _ = run(b.Explainer(), ops.DryRunParams{Since: time.Hour})
	require.Zero(t, got.Near, "nor is a card on another board")
	s.On, s.If = trigger.EventFilter{BoardID: "b1"}, trigger.Conditions{Columns: []string{"ready"}, LabelsAll: []string{"bug"}}

	// Without time, some events are left out.
	hurried := b.Explainer()
	hurried.Time = 0
	got, _ = run(hurried, ops.DryRunParams{Since: time.Hour})
	require.Equal(t, 1, got.Fired, "again was created before the events that were looked at")
	require.Contains(t, got.Notes, "There are too many events to check them all.")
	require.WithinDuration(t, b.Real.Now(), got.From, time.Minute)

	// The oldest are removed some day.
	require.NoError(t, b.Real.EventRemoveMany(t.Context(), enginetest.Tenant, []int64{1}))
	got, _ = run(b.Explainer(), ops.DryRunParams{Since: time.Hour})
	require.Contains(t, got.Notes, "Older events have expired.")
	require.WithinDuration(t, b.Real.Now(), got.From, time.Minute)
}
