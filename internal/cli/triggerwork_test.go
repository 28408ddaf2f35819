package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/clitest"
	await "github.com/triggerd/triggerd/internal/testing/wait"
)

func TestForecast_EachCommandThatSavesATriggerPrintsIt(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "--board", "work", "--title", "Old")
	created := s.run(t, "triggers", "create", "later", "--board", "work", "--to", "todo", "--for", "9d", "--do", "add_labels=old")
	require.Regexp(t, `timers: 1 card waits, .*adds old to 1\n.*would take 1 card today`, created.err)
	require.Equal(t, "trigger later created\n", created.out)
	await.Until(t, "the timer", func() bool { return strings.Contains(s.ok(t, "triggers", "log", "--all"), "later") })
	require.NotContains(t, s.ok(t, "triggers", "log"), "later")
	require.NotRegexp(t, `(?m)^later .* (now|ago)\b`, s.ok(t, "triggers", "ls"), "starting a timer is no firing")

	require.Contains(t, s.run(t, "triggers", "edit", "later", "--do", "add_labels=older").err, "adds older to 1")
	require.NotContains(t, s.run(t, "triggers", "disable", "later").err, "timers:")
	require.NotContains(t, s.run(t, "triggers", "edit", "later", "--for", "8d").err, "timers:")
	require.Contains(t, s.run(t, "triggers", "enable", "later").err, "timers: 1 card waits")
	file := clitest.WriteTriggers(t, `{name: later, on: {board: work, kinds: [card.created]}, do: {comment: Hello}}`)
	require.Contains(t, s.run(t, "triggers", "replace", "-f", file).err, "would have fired for 1 card; the log exists only since ")
}

func TestForecast_AFirstApplySaysThatNoIssueIsImported(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	file := clitest.WriteTriggers(t, `tenants:
  - id: acme
    boards: [{name: team, columns: [{id: todo}, {id: done, terminal: true}]}]
    connections:
      - {name: forge, provider: gitea, server: "https://gitea.example.com", repositories: [octo/hello], board: team,
         columns: {open: todo, closed: done}, secret: {file: secret}, token: {file: secret}}
    triggers: [{name: sweep, on: {board: team, schedule: "0 9 * * *"}, do: {move: done}}]
`)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(file), "secret"), []byte("the-secret-of-a-test-0123456789"), 0o600))
	require.Regexp(t, `next sweep .*\n +incomplete: issues of connection forge are not imported yet`, s.ok(t, "apply", "--dry-run", file))
}

func TestTriggersLog_EachListSaysWhatChanged(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "triggers", "create", "mark", "--board", "work", "--to", "todo", "--do", "add_labels=old")
	s.ok(t, "triggers", "create", "own", "--board", "work", "--to", "todo", "--do", "assign=ana")
	s.ok(t, "cards", "create", "--board", "work", "--title", "New")
	await.Until(t, "both changes", func() bool {
		log := s.ok(t, "triggers", "log")
		return strings.Contains(log, " old") && strings.Contains(log, " ana")
	})
	for _, command := range []string{"triggers log own", "triggers log", "launches ls", "runs ls --all"} {
		require.Regexp(t, `own .*work-1 .*assigned it to ana`, s.ok(t, strings.Fields(command)...), command)
	}
	require.Regexp(t, `(?m)^own .* (now|ago)\b`, s.ok(t, "triggers", "ls"))
}
