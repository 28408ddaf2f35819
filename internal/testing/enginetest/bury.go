package enginetest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Bury stores 600 finished launches of other triggers, which come before the row among its card's newest rows.
func Bury(t *testing.T, store trigger.Store, row *trigger.Effect) {
	t.Helper()
	newer := make([]trigger.Effect, 600)
	for i := range newer {
		subscription := fmt.Sprint("zz", i)
		newer[i] = trigger.Effect{
			ID: trigger.EffectID(row.Event.ID(), subscription), TenantID: row.TenantID, Kind: trigger.KindLaunch,
			State: trigger.StateDone, Outcome: trigger.OutcomeNoLongerMatches, SubscriptionID: subscription, BotID: "another",
			CardID: row.CardID, EventSeq: row.EventSeq, CreatedAt: row.CreatedAt, UpdatedAt: row.UpdatedAt,
		}
		require.Greater(t, newer[i].ID, row.ID)
	}
	_, err := store.EffectMaterialize(t.Context(), row.TenantID, newer)
	require.NoError(t, err)
}
