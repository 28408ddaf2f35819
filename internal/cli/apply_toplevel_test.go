package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const topLevelBot = "bots:\n  - {name: reviewer, url: 'https://bot.example', secret: {file: secrets/bot}}\n"

func TestApplyTopLevelLists(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	file := clitest.WriteTriggers(t, topLevelBot)
	o.ok(t, "tenants", "edit", "acme", "--name", "Acme Inc", "--launches-per-day", "20")
	before := o.ok(t, "export")
	require.Contains(t, o.ok(t, "apply", "-f", file, "--dry-run"), "1 to create")
	require.Equal(t, 2, o.run(t, "apply", "-f", file, "--check").code)
	require.Equal(t, before, o.ok(t, "export"))
	require.Equal(t, "= tenant acme\n+ bot reviewer\n1 created, 0 updated, 1 unchanged\n", o.ok(t, "apply", "-f", file))
	require.Contains(t, o.ok(t, "export"), "name: Acme Inc\n    launches_per_day: 20\n")

	o.ok(t, "tenants", "create", "other")
	ambiguous := o.run(t, "apply", "-f", file)
	require.Equal(t, exit.Usage, ambiguous.code)
	require.Contains(t, ambiguous.err, "--tenant=ID")
	require.Contains(t, o.ok(t, "apply", "-f", file, "--tenant", "other"), "= tenant other\n+ bot reviewer\n")
	require.Contains(t, o.missing(t, "apply", "-f", file, "--tenant", "nowhere"), "there is no tenant nowhere")

	wrong := clitest.WriteTriggers(t, "subscriptions:\n  - {name: ship, bot: nobody}\n")
	require.Contains(t, o.refused(t, "apply", "-f", wrong, "--tenant", "other"), wrong+":2: subscriptions[0].bot: ")
}

func TestApplyTopLevelListsAsEditor(t *testing.T) {
	t.Parallel()
	require.Contains(t, atServer(t, trigger.RoleEditor).ok(t, "apply", "-f", clitest.WriteTriggers(t, topLevelBot)), "= tenant acme\n+ bot reviewer\n")
}

func TestApplyTopLevelListsOnMongoDB(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	o.ok(t, "tenants", "edit", "acme", "--launches-per-day", "20")
	require.Contains(t, o.ok(t, "apply", "-f", clitest.WriteTriggers(t, topLevelBot), "--tenant", "acme"), "= tenant acme\n+ bot reviewer\n")
	require.Contains(t, o.ok(t, "export"), "launches_per_day: 20\n")
}

// A file's own tenants take precedence over the variable, but must not contradict the flag.
func TestApplyTenantOfAFileWithTenants(t *testing.T) {
	o := atServer(t, trigger.RoleAdmin)
	file := clitest.WriteTriggers(t, "tenants: [{id: other}]")
	require.Contains(t, o.refused(t, "apply", "-f", file, "--tenant", "acme"), "--tenant: ")
	require.Contains(t, o.ok(t, "apply", "-f", file, "--tenant", "other"), "+ tenant other")
	t.Setenv("TRIGGERD_TENANT", "acme")
	require.Contains(t, o.ok(t, "apply", "-f", file), "= tenant other")
	require.Contains(t, o.ok(t, "apply", "-f", clitest.WriteTriggers(t, topLevelBot)), "= tenant acme")
}
