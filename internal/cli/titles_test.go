package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func TestTriggerTitleAndFile(t *testing.T) {
	t.Parallel()
	const reverted = "A file manages this trigger"
	o := newOps(t)
	run := func(args ...string) string {
		t.Helper()
		r := o.run(t, append(args, "--tenant", "acme")...)
		require.Zero(t, r.code, r.err)
		return r.out + r.err
	}
	require.NotContains(t, run("triggers", "create", "bill", "--label", "billing", "--do", "assign=maria", "--title", "Bills go to Maria"), reverted)
	require.Regexp(t, `(?m)^bill +Bills go to Maria +on`, run("triggers", "ls"))
	run("triggers", "edit", "bill", "--title", "")
	require.NotContains(t, run("triggers", "show", "bill"), "Bills go")

	file := filepath.Join(t.TempDir(), "triggers.yaml")
	require.NoError(t, os.WriteFile(file, []byte("triggers: [{name: bill, if: {labels_all: [billing]}, do: {assign: [maria]}}]"), 0o600))
	require.Contains(t, run("apply", "-f", file), "nothing to change")
	require.Contains(t, run("triggers", "edit", "bill", "--title", "Bills"), reverted)
	require.Contains(t, run("triggers", "disable", "bill"), reverted)
}

func TestATitleLeadsToTheName(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.expect(t, "triggers create --title 'Assign bugs' --label bug --do assign=mona", 0, "trigger assign-bugs created")
	s.ok(t, "triggers", "edit", "fix", "--title", "Sent back")
	s.ok(t, "cards", "create", "Slow")
	for _, line := range []string{
		"triggers pause 'Sent back'", "triggers undo 'sent back' --since 1h --yes", "triggers dry-run 'Sent back'",
		"triggers log 'Sent back'", "triggers explain work-1 --trigger 'Sent back'", "launches ls --trigger 'Sent back'",
	} {
		s.expect(t, line, exit.Failed, `Did you mean fix\?`)
	}
	s.expect(t, "triggers show sent-back", exit.Missing, `Did you mean fix\?`)
	s.expect(t, "triggers pause 'No such rule'", exit.Failed, "lists names and titles\n$")
}
