package boardmongo_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// stoppedStore has a clock that stands still.
type stoppedStore struct {
	*boardmongo.Store
	now time.Time
}

func (s stoppedStore) Now() time.Time { return s.now }

// rowsToCount returns rows of each kind that an overview tells apart, one for each ten minutes until now.
func rowsToCount(n int, now time.Time) []trigger.Effect {
	rows := make([]trigger.Effect, n)
	for i := range rows {
		at := now.Add(-10 * time.Minute * time.Duration(n-1-i))
		row := &rows[i]
		*row = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(waiter, int64(i+1)), "s"), TenantID: waiter, Kind: trigger.KindLaunch, BotID: []string{"a", "b"}[i%2],
			State: trigger.StateDone, Outcome: trigger.OutcomeLaunched, CreatedAt: at, ClaimedAt: at, DoneAt: at.Add(time.Duration(i) * time.Millisecond),
		}
		switch i % 7 {
		case 1:
			row.State = trigger.StateFailed
		case 2:
			row.State = trigger.StateFailed
			row.MadeGoodBy = "later"
		case 3:
			row.State = trigger.StateRunning
			row.Run = &trigger.Run{StartedAt: at, Usage: &trigger.RunUsage{Cost: new(0.5), Currency: "USD"}}
		case 4:
			row.Outcome = trigger.OutcomeCardGone
		case 5:
			row.Kind = trigger.KindProjection
		}
	}
	return rows
}

func TestEffectsToCountAgreesWithWholeRows(t *testing.T) {
	t.Parallel()
	mongo := testdb.Store(t)
	store := stoppedStore{mongo, mongo.Now().Truncate(time.Second)}
	_, err := store.EffectMaterialize(t.Context(), waiter, rowsToCount(1200, store.now))
	require.NoError(t, err)
	withoutShortcuts := struct{ trigger.Store }{store}

	want, err := ops.ReadOverview(t.Context(), withoutShortcuts, waiter)
	require.NoError(t, err)
	got, err := ops.ReadOverview(t.Context(), store, waiter)
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.NotNil(t, got.Usage)

	bots := []trigger.Bot{{TenantID: waiter, ID: "a"}, {TenantID: waiter, ID: "b"}}
	wantBots, err := ops.ReadBotHealth(t.Context(), withoutShortcuts, waiter, bots)
	require.NoError(t, err)
	gotBots, err := ops.ReadBotHealth(t.Context(), store, waiter, bots)
	require.NoError(t, err)
	require.Equal(t, wantBots, gotBots)
	require.Positive(t, gotBots[0].TookMS)
}

func TestTheOverviewSaysWhereItsCountEnds(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	store := testdb.Store(t)
	rows := rowsToCount(10_001, store.Now())
	at := store.Now().Add(-time.Minute).Truncate(time.Second)
	for i := range rows {
		rows[i].CreatedAt = at
	}
	_, err := store.EffectMaterialize(t.Context(), waiter, rows)
	require.NoError(t, err)
	got, err := ops.ReadOverview(t.Context(), store, waiter)
	require.NoError(t, err)
	require.NotNil(t, got.CountedFrom)
	require.True(t, got.CountedFrom.Equal(at))
}
