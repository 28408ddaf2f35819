package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Short ids repeat in each tenant, so a pasted command without its tenant could discard another tenant's launch.
func TestTheCommandsForALaunchNameItsTenant(t *testing.T) {
	o := newOps(t)
	longID := o.rows(t, 1, 1, trigger.StateFailed)[0]
	o.ok(t, "tenants", "create", "other")
	for ofShell, hint := range map[string]string{"": " --tenant acme", "other": " --tenant acme", "acme": ""} {
		t.Setenv("TRIGGERD_TENANT", ofShell)
		for _, launch := range []string{"1/greet --tenant acme", longID} {
			shown := o.ok(t, strings.Fields("launches show "+launch)...)
			require.Contains(t, shown, "triggerd launches retry 1/greet"+hint+"\n", ofShell)
			require.Contains(t, shown, "triggerd launches discard 1/greet"+hint+"\n", ofShell)
		}
		require.Contains(t, o.run(t, "runs", "logs", "1/greet", "--tenant", "acme").err, "`triggerd runs show 1/greet"+hint+"`", ofShell)
		require.Contains(t, o.refused(t, "launches", "release", "1/greet", "--tenant", "acme"), "`triggerd launches show '1/greet'"+hint+"`", ofShell)
	}
}
