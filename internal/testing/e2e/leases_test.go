package e2e_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// patient are the flags of a replica whose attempts outlast any delay of a busy machine.
var patient = []string{"--lease", "2m", "--attempt-deadline", "110s", "--http-timeout", "100s"}

// expireLeases ends the leases of a killed replica, so that a test needs no short ones.
func expireLeases(t *testing.T, store trigger.Store, killed *chaos.Replica) {
	t.Helper()
	rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}, Limit: 1000})
	require.NoError(t, err)
	now := store.Now()
	for _, row := range rows {
		if row.Worker != killed.Name {
			continue
		}
		_, err := store.EffectUpdateMany(t.Context(), []trigger.Effect{row}, trigger.SetField("not_before", now, trigger.StateClaimed))
		require.NoError(t, err)
		require.NoError(t, store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: row.TenantID, Lane: row.Lane, Due: now}}))
	}
}
