package web

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWorkspacesListTheFailedLaunchesOfAll(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	require.NotContains(t, admin.get(t, "/workspaces").Body, "Failed launches")
	for tenant, rows := range map[string]int64{"acme": 20, "other": 1} {
		for seq := range rows {
			_, err := s.Mem.EffectMaterialize(t.Context(), tenant, []trigger.Effect{{
				ID: trigger.EffectID(trigger.EventID(tenant, seq+1), "ship"), TenantID: tenant, State: trigger.StateFailed, Reason: trigger.ReasonPermanent,
				Errors: []trigger.AttemptError{{Message: "An outage at " + tenant}},
			}})
			require.NoError(t, err)
		}
	}
	first := admin.get(t, "/workspaces").Body
	require.Contains(t, first, "An outage at acme")
	second := admin.get(t, "/workspaces"+regexp.MustCompile(`\?failed=[^#]+`).FindString(first)).Body
	require.Contains(t, second, `href="/w/other/runs/1`)
	require.NotContains(t, second, "An outage at acme")
}
