package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	await "github.com/triggerd/triggerd/internal/testing/wait"
)

func TestTriggersLog_TheTableLeavesOutTimers(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "triggers", "create", "later", "--board", "work", "--to", "todo", "--for", "9d", "--do", "add_labels=old")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Changed")
	s.ok(t, "triggers", "run", "later", "--card", "work-1")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Ended")
	s.ok(t, "cards", "move", "work-2", "--to", "ready")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Waits")
	await.Until(t, "the change and the timers", func() bool {
		all := s.ok(t, "triggers", "log", "later", "--all")
		return strings.Contains(all, " old") && strings.Contains(all, "no longer matches") && strings.Contains(all, "work-3")
	})
	table := s.run(t, "triggers", "log", "later", "--limit", "1")
	require.Regexp(t, `work-1 .* old`, table.out)
	require.Contains(t, table.err, "--all lists them")
	require.Contains(t, s.ok(t, "triggers", "log", "later", "-o", "json"), "work-3")
}

func TestTriggersLog_FindsADeletedTrigger(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "triggers", "create", "mark", "--board", "work", "--to", "ready", "--do", "add_labels=old")
	s.ok(t, "cards", "create", "--board", "work", "--title", "Changed")
	s.ok(t, "triggers", "run", "mark", "--card", "work-1")
	await.Until(t, "the change", func() bool { return strings.Contains(s.ok(t, "triggers", "log", "mark"), " old") })
	s.ok(t, "triggers", "delete", "mark")
	require.Regexp(t, `work-1 .* old`, s.ok(t, "triggers", "log", "mark"))
	require.Contains(t, s.run(t, "triggers", "log", "mar").err, "there is no trigger mar")
}
