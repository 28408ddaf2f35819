package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW38_EachSettleStoresItsExchanges(t *testing.T) {
	const reported, lost = 2, 3
	var settles []trigger.Settle
	for seq := range 4 {
		b.materialize(t, effect(seq+1, lane, b.store.Now()))
		row := b.claimOne(t, lane, time.Hour)
		exchanges := []trigger.Exchange{{At: row.ClaimedAt, Accepted: true, Response: "$" + row.ID, Headers: map[string]string{"X-Team": "blue"}}}
		settles = append(settles, trigger.Settle{Fence: row.Fence(), At: b.store.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched, Exchanges: &exchanges})
	}
	require.NoError(t, b.store.EffectUpdate(t.Context(), settles[reported].Fence, trigger.SetField("state", trigger.StateRunning, trigger.StateClaimed)))
	settles[lost].ClaimID = "lost"

	applied, err := b.store.EffectSettleMany(t.Context(), settles)
	require.NoError(t, err)
	require.Equal(t, []bool{true, true, true, false}, applied)
	for _, s := range settles[:lost] {
		require.Equal(t, *s.Exchanges, b.row(t, s.EffectID).Exchanges)
	}
	require.Equal(t, trigger.StateRunning, b.row(t, settles[reported].EffectID).State)
	require.Empty(t, b.row(t, settles[lost].EffectID).Exchanges)

	listed, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: settles[0].TenantID, Limit: 1})
	require.NoError(t, err)
	require.Empty(t, listed[0].Exchanges)
}
