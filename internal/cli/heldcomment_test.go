package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestCardsShowHasTheCommentThatFiredAHold(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "triggers", "create", "redo", "--command", "redo", "--bot", "coder", "--approve")
	s.ok(t, "cards", "create", "Fix the login")
	s.ok(t, "cards", "comment", "work-1", "--body", "/redo it")
	require.Eventually(t, func() bool {
		return strings.Contains(s.run(t, "cards", "show", "work-1").err, "/redo was fired by the comment: /redo it")
	}, servertest.Wait, servertest.Tick)
}
