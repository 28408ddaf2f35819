package ops_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// stopped is a store whose clock stands still. It is no trigger.LaunchCounter.
type stopped struct {
	trigger.Store
	now time.Time
}

func (s stopped) Now() time.Time { return s.now }

type counting struct {
	stopped
	storeports.LaunchCounter
}

// storeLaunches stores n rows at intervals, the last one now. They take turns at two bots and several
// results.
func storeLaunches(t *testing.T, n int, apart time.Duration) counting {
	t.Helper()
	store := boardmem.New()
	now := store.Now()
	rows := make([]trigger.Effect, n)
	for i := range rows {
		at := now.Add(-apart * time.Duration(n-1-i))
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(i+1)), "s"), TenantID: "acme", Kind: trigger.KindLaunch, BotID: []string{"a", "b"}[i%2],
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
			row.Run = &trigger.Run{StartedAt: at}
		case 4:
			row.State = trigger.StatePending
		case 5:
			row.Kind = trigger.KindProjection
			row.BotID = ""
		}
		rows[i] = row
	}
	_, err := store.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	return counting{stopped{store, now}, store}
}

func TestALaunchCounterAgreesWithTheRows(t *testing.T) {
	t.Parallel()
	counter := storeLaunches(t, 1200, 10*time.Minute) // more than a week, with rows at the ends of periods
	want, err := ops.ReadOverview(t.Context(), counter.stopped, "acme")
	require.NoError(t, err)
	got, err := ops.ReadOverview(t.Context(), counter, "acme")
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.Equal(t, []int{4, 1}, []int{got.Hours[23].Launches, got.Hours[23].Failed})

	bots := []trigger.Bot{{TenantID: "acme", ID: "a"}, {TenantID: "acme", ID: "b"}, {TenantID: "acme", ID: "unused"}}
	wantBots, err := ops.ReadBotHealth(t.Context(), counter.stopped, "acme", bots)
	require.NoError(t, err)
	gotBots, err := ops.ReadBotHealth(t.Context(), counter, "acme", bots)
	require.NoError(t, err)
	require.Equal(t, wantBots, gotBots)
	require.Positive(t, gotBots[0].TookMS)
}

func TestBotHealthLooksPastLaunchesThatWereNotSent(t *testing.T) {
	t.Parallel()
	store := storeLaunches(t, 1, 0)
	unsent := make([]trigger.Effect, 250)
	for i := range unsent {
		unsent[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", int64(i+2)), "s"), TenantID: "acme", Kind: trigger.KindLaunch, BotID: "a",
			State: trigger.StateDone, Outcome: trigger.OutcomeCardGone, CreatedAt: store.now,
		}
	}
	_, err := store.EffectMaterialize(t.Context(), "acme", unsent)
	require.NoError(t, err)
	health, err := ops.ReadBotHealth(t.Context(), store, "acme", []trigger.Bot{{TenantID: "acme", ID: "a"}})
	require.NoError(t, err)
	require.Equal(t, ops.BotAnswers, health[0].State)
}

func TestALaunchCounterHasNoLimit(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	got, err := ops.ReadOverview(t.Context(), storeLaunches(t, 21_000, 0), "acme")
	require.NoError(t, err)
	require.Nil(t, got.CountedFrom)
	require.Equal(t, []int{15_000, 3000}, []int{got.Hours[23].Launches, got.Hours[23].Failed})
}
