package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/clitest"
	await "github.com/triggerd/triggerd/internal/testing/wait"
)

const forecastPolicy = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: ready}, {id: done, name: Done, terminal: true}]}]
    triggers:
      - {name: sweep, on: {board: work, schedule: "0 9 29 2 *"}, if: {labels_none: [pinned]}, do: {move: done, add_labels: [old], comment: Bye}}
      - {name: deploy, on: {board: work, to: done}, do: {assign: [ana]}}
      - {name: greet, on: {board: work, kinds: [card.created]}, do: {comment: Hello}}
      - {name: warn, on: {board: work}, if: {labels_all: [pinned]}, for: 7d, do: {remove_labels: [pinned]}}
`

func TestForecast_ApplyRunAndLogAgree(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	for _, label := range []string{"old", "bug", "pinned"} {
		s.ok(t, "cards", "create", "--board", "work", "--title", label, "--label", label)
	}
	const changes = "2 of 3 open cards; moves 2 to Done, adds old to 1, comments on 2\n    can fire: deploy\n"
	file := clitest.WriteTriggers(t, forecastPolicy)
	dry := s.ok(t, "apply", "--dry-run", file)
	require.NotContains(t, s.ok(t, "triggers", "ls"), "sweep")
	for _, out := range []string{dry, s.ok(t, "apply", file)} {
		require.Contains(t, out, "-02-29 09:00): "+changes)
		require.Regexp(t, `greet.*\n    .*would have fired for 3 cards`, out)
		require.Regexp(t, `timers: 1 card waits, and is due .* UTC; removes pinned from 1`, out)
	}
	require.NotContains(t, s.ok(t, "apply", file), "next sweep", "nothing changes")
	require.Contains(t, s.run(t, "triggers", "run", "warn", "--all").out, "skips the wait")
	require.Contains(t, s.run(t, "triggers", "run", "sweep").out, "now: "+changes)

	s.ok(t, "triggers", "run", "sweep", "--yes")
	await.Until(t, "the sweep's log", func() bool { return strings.Count(s.ok(t, "triggers", "log", "sweep"), "to Done") == 2 })
	log := s.ok(t, "triggers", "log", "sweep")
	require.Regexp(t, `work-2 .* old`, log)
	require.NotRegexp(t, `work-1 .* old|work-3`, log)
}

func TestLaunches_TheTableLooksPastManyTimers(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "cards", "create", "--board", "work", "--title", "First", "--column", "ready")
	s.ok(t, "triggers", "create", "later", "--board", "work", "--to", "todo", "--for", "9d", "--do", "comment=Later")
	const timers = 30
	for i := range timers {
		s.ok(t, "cards", "create", "--board", "work", "--title", fmt.Sprint("Card ", i))
	}
	await.Until(t, "the timers", func() bool { return strings.Count(s.ok(t, "launches", "ls", "--all"), "later") >= timers })
	require.Contains(t, s.ok(t, "launches", "ls", "--limit", "1"), "1/fix")
}
