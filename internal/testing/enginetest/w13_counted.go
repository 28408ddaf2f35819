package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestW13_AFullDayClaimsOnlyCountedRows(t *testing.T) {
	lane := trigger.LaneBot("bot1")
	due := b.Now().Add(-time.Minute)
	today := Effect(1, lane, due)
	today.CountedOn = "2026-03-02"
	deferred := Effect(2, lane, due)
	deferred.Run = &trigger.Run{Deferral: &trigger.Deferral{Count: 1}}
	yesterday := Effect(3, lane, due)
	yesterday.CountedOn = "2026-03-01"
	resumed := Effect(4, lane, due)
	resumed.Run = &trigger.Run{Deferral: &trigger.Deferral{Count: 1}, StartedAt: due}
	limited := Effect(5, lane, due)
	limited.Metered = trigger.MeteredLimited
	unlimited := Effect(6, lane, due)
	unlimited.Metered = trigger.MeteredUnlimited
	b.Materialize(t, today, deferred, yesterday, resumed, limited, unlimited, Effect(7, lane, due))

	p := b.ClaimParams(lane, 10, time.Hour)
	p.CountedOn = today.CountedOn
	claimed, err := b.Real.EffectClaim(t.Context(), p)
	require.NoError(t, err)
	require.Len(t, claimed, 3)
	require.Equal(t, []string{today.ID, deferred.ID, limited.ID}, []string{claimed[0].ID, claimed[1].ID, claimed[2].ID})
}
