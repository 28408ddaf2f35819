package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRunForAllCards(t *testing.T) {
	t.Parallel()
	o := atServer(t, trigger.RoleAdmin)
	o.flags = append(o.flags, "--tenant", "acme")
	o.ok(t, "boards", "create", "work", "--column", "todo", "--column", "ready")
	for _, column := range []string{"todo", "ready", "ready"} {
		o.ok(t, "cards", "create", "--board", "work", "--column", column, "--title", "In "+column)
	}
	o.ok(t, "triggers", "create", "greet", "--board", "work", "--to", "ready", "--do", "comment=Hello")
	asked := o.run(t, "triggers", "run", "greet", "--all")
	require.Regexp(t, `(?s)work-2 .*work-3 .*It would fire for 2 cards`, asked.out)
	require.Contains(t, asked.err, "was not run for its 2 cards: confirm with --yes")
	require.Contains(t, o.ok(t, "triggers", "run", "greet", "--all", "--yes"), "fires for 2 cards")

	o.ok(t, "triggers", "create", "nag", "--board", "work", "--schedule", "@daily", "--idle", "5d", "--do", "comment=News?")
	require.Contains(t, o.ok(t, "triggers", "show", "nag"), "idle for 5d")
	require.Contains(t, o.ok(t, "triggers", "run", "nag"), "has no card to fire for")
	o.ok(t, "triggers", "edit", "nag", "--idle", "")
	require.Contains(t, o.ok(t, "triggers", "dry-run", "nag"), "It would fire for 3 cards")
	require.Contains(t, o.ok(t, "triggers", "run", "nag", "--yes"), "fires for 3 cards")
}
