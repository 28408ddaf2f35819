package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPauseAdminOnly(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	require.Contains(t, o.refused(t, "pause", "--fleet", "--admin-only"), "--admin-only: applies only to a whole tenant")
	require.Contains(t, o.refused(t, "pause", "--tenant", "acme", "--bot", "fixer", "--admin-only"), "--admin-only")
	for _, pause := range [][]string{{"pause", "--tenant", "acme", "--admin-only"}, {"tenants", "pause", "acme", "--admin-only"}} {
		require.Contains(t, o.run(t, pause...).err, "Only an admin can resume")
		require.Contains(t, o.ok(t, "pauses"), "tenant acme (admin only)")
		require.Contains(t, o.run(t, "status", "-o", "json").out, "only an admin can resume")
		o.ok(t, "resume", "--tenant", "acme")
		require.NotContains(t, o.ok(t, "pauses"), "acme")
	}
}
