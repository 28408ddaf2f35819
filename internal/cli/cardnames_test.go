package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsSuggestACardsRealName(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "boards", "create", "practice", "--column", "ready", "--tenant", "acme")
	o.ok(t, "cards", "create", "Keep me", "--board", "practice", "--column", "ready", "--tenant", "acme")
	o.ok(t, "bots", "create", "coder", "--kind", "pull", "--tenant", "acme")
	o.ok(t, "triggers", "create", "ship", "--bot", "coder", "--board", "practice", "--to", "ready", "--tenant", "acme")
	for _, name := range []string{"app-1", "#1"} {
		for _, command := range [][]string{{"cards", "delete"}, {"launches", "ls", "--card"}, {"triggers", "explain", "--card"}, {"triggers", "dry-run", "ship", "--card"}} {
			said := o.missing(t, append(command, name, "--tenant", "acme")...)
			require.Equal(t, "triggerd: no card has exactly this name: did you mean practice-1?\n", said, command)
		}
	}
	require.Contains(t, o.ok(t, "cards", "show", "practice-1", "--tenant", "acme"), "Keep me")
}
