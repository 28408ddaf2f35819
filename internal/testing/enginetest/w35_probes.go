package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestW35_AProbeClaimsTheNewestUntriedRow(t *testing.T) {
	lane := trigger.LaneBot("bot1")
	now := b.Now()
	older := Effect(1, lane, now.Add(-3*time.Minute))
	newer := Effect(2, lane, now.Add(-2*time.Minute))
	retry := Effect(3, lane, now.Add(-time.Minute))
	retry.Attempts = 1
	b.Materialize(t, older, newer, retry, Effect(4, lane, now.Add(time.Hour)))
	var ids []string
	for range 3 {
		p := b.ClaimParams(lane, 1, time.Hour)
		p.Untried = true
		claimed, err := b.Real.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		for _, row := range claimed {
			ids = append(ids, row.ID)
		}
	}
	require.Equal(t, []string{newer.ID, older.ID}, ids)
}

func (b *Bundle) TestW35_AProbeAlsoClaimsARetryThatHasFoundItsBotBusy(t *testing.T) {
	lane := trigger.LaneBot("bot1")
	now := b.Now()
	untried := Effect(1, lane, now.Add(-3*time.Minute))
	busy := Effect(2, lane, now.Add(-2*time.Minute))
	busy.Attempts = 1
	busy.Busy = trigger.BusyStreak{Since: now, Count: 1}
	retry := Effect(3, lane, now.Add(-time.Minute))
	retry.Attempts = 1
	busyAgain := Effect(5, lane, now.Add(-time.Minute))
	busyAgain.Attempts = 1
	busyAgain.Busy = trigger.BusyStreak{Since: now, Count: 2}
	b.Materialize(t, untried, busy, retry, busyAgain)
	claim := func(orBusy bool) (ids []string) {
		p := b.ClaimParams(lane, 3, time.Hour)
		p.Untried = true
		p.OrBusy = orBusy
		claimed, err := b.Real.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		for _, row := range claimed {
			ids = append(ids, row.ID)
		}
		return ids
	}
	require.Equal(t, []string{untried.ID}, claim(false))
	later := Effect(4, lane, now.Add(-time.Minute))
	b.Materialize(t, later)
	require.ElementsMatch(t, []string{later.ID, busy.ID}, claim(true))
}

func (b *Bundle) TestW36_OneReplicaGetsAPermit(t *testing.T) {
	request := botpace.Request{Rate: rate.Rate{Count: 1, Unit: time.Hour}}
	replicas := []*pace.Bot{pace.NewBot(b.Real, Tenant, trigger.LaneBot("bot1")), pace.NewBot(b.Real, Tenant, trigger.LaneBot("bot1"))}
	for _, replica := range replicas {
		room, _, err := replica.Capacity(t.Context(), request, 10)
		require.NoError(t, err)
		require.Equal(t, 1, room)
	}
	for i, replica := range replicas {
		_, ok, err := replica.Await(t.Context(), request)
		require.NoError(t, err)
		require.Equal(t, i == 0, ok)
	}
}
