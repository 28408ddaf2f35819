package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCardsDeleteSuggestsTheRealName(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	o.ok(t, "boards", "create", "practice", "--column", "ready", "--tenant", "acme")
	o.ok(t, "cards", "create", "Keep me", "--board", "practice", "--column", "ready", "--tenant", "acme")
	for _, name := range []string{"app-1", "#1"} {
		require.Contains(t, o.refused(t, "cards", "delete", name, "--tenant", "acme"), name+": no card has exactly this name: did you mean practice-1?")
	}
	require.Contains(t, o.ok(t, "cards", "show", "practice-1", "--tenant", "acme"), "Keep me")
}
