package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLinksOnTheCommandLine(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	do := func(args ...string) string { return o.ok(t, append(args, "--tenant", "acme")...) }
	do("boards", "create", "work", "--column", "Ready")
	do("cards", "create", "Card", "--board", "work", "--column", "Ready", "--link", "slack:C1/2", "--link", "https://example.com/?ids=1,2")
	require.Contains(t, do("cards", "show", "work-1"), "slack:C1/2, https://example.com/?ids=1,2")
	do("cards", "edit", "work-1", "--link", "")
	require.NotContains(t, do("cards", "show", "work-1"), "slack")
}
