package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestActionsOnTheCommandLine(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	do := func(args ...string) string { return o.ok(t, append(args, "--tenant", "acme")...) }
	do("boards", "create", "work", "--column", "Ready", "--column", "wip:In progress", "--column", "Review")
	do("boards", "create", "plan", "--column", "Next")
	do("bots", "create", "coder", "--kind", "pull")
	do("triggers", "create", "implement", "--board", "work", "--to", "Ready", "--bot", "coder",
		"--then", "started.move=in progress", "--then", "needs-input.assign=@mona", "--then", "succeeded.move=Review", "--then", "failed.add_labels=a, b")
	do("triggers", "edit", "implement", "--then", "succeeded.comment=See ${run.url}, a=b", "--then", "failed=")
	do("triggers", "create", "weekly", "--schedule", "@weekly", "--do", "create.title=Chores", "--do", "create.board=plan", "--do", "create.column=Next")
	oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	require.Contains(t, oneLine(do("triggers", "show", "implement")),
		"started: move the card to In progress; needs_input: assign mona; succeeded: move the card to Review and comment “See ${run.url}, a=b”")
	require.NotContains(t, do("triggers", "show", "implement"), "failed:")
	require.Contains(t, do("triggers", "ls"), "create the card")

	file := filepath.Join(t.TempDir(), "triggers.yaml")
	exported := do("export")
	require.Contains(t, exported, "board: plan")
	require.Contains(t, exported, "move: wip")

	require.NoError(t, os.WriteFile(file, []byte(`tenants:
  - id: acme
    subscriptions:
      - name: back
        on: {board: work, kinds: [card.moved]}
        do: {move: Review, add_labels: stale}
`), 0o600))
	applied := o.run(t, "apply", "-f", file)
	require.Zero(t, applied.code, applied.err)
	require.Contains(t, applied.out+applied.err, "may fire this trigger again")
	require.Contains(t, do("triggers", "show", "back"), "add the label stale")

	deleted := o.run(t, "boards", "delete", "plan", "--tenant", "acme")
	require.Contains(t, deleted.out+deleted.err, "weekly still refers to it")
	require.Contains(t, o.run(t, "status", "--tenant", "acme").out, "triggers edit weekly --do create.board=NAME")
	require.Contains(t, o.run(t, "triggers", "edit", "back", "--do", "Review", "--tenant", "acme").err, "--do move=Review")

	do("triggers", "edit", "back", "--bot", "coder", "--do", "=")
	require.NotContains(t, do("triggers", "show", "back"), "add the label")
	do("triggers", "edit", "back", "--bot", "", "--do", "comment=Thanks")
	require.NotContains(t, do("triggers", "show", "back"), "coder")

	do("triggers", "edit", "back", "--do", "lock=true", "--do", "lock-reason=Off topic")
	require.Contains(t, do("triggers", "show", "back"), "and lock the conversation as off-topic")
	do("triggers", "edit", "back", "--do", "lock=false", "--do", "lock-reason=")
	require.Contains(t, do("triggers", "show", "back"), "unlock the conversation and comment")
	require.Contains(t, do("export"), "lock: false")
	require.Contains(t, o.run(t, "apply", "-f", file, "--dry-run").out, `do.lock: false → ""`)
}

func TestOptionsForActionsOnTheCommandLine(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	do := func(args ...string) string { return s.ok(t, args...) }
	do("connections", "create", "hub", "--board", "work", "--open", "ready", "--closed", "ready", "--close-pull-requests", "--no-attribution")
	require.Regexp(t, `(?s)close_pull_requests: "?on.*attribution: false`, do("export"))
	do("connections", "edit", "hub", "--no-close-pull-requests", "--attribution")
	require.NotRegexp(t, "close_pull_requests|attribution", do("export"))
}
