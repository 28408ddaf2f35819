package apply

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func boardFile(columns string) string { return "boards: [{name: work, columns: [" + columns + "]}]\n" }

// hookFile returns a connection with further fields, each after a comma.
func hookFile(fields string) string {
	return "connections: [{name: git, provider: github, board: work, columns: {open: todo, closed: done}, secret: {file: /run/secrets/github}" + fields + "}]\n"
}

func (b *bundle) hook(t *testing.T) *trigger.Hook {
	t.Helper()
	hook, err := b.Hooks().Get(t.Context(), "home", "git")
	require.NoError(t, err)
	return hook
}

func (b *bundle) terminals(t *testing.T) []string {
	t.Helper()
	board, err := b.Boards().Get(t.Context(), "home", "work")
	require.NoError(t, err)
	return editplan.Terminals(board)
}

func TestTheColumnOfClosedIssuesBecomesTerminal(t *testing.T) {
	t.Parallel()
	board := boardFile("{id: todo}, {id: done}")
	for name, files := range map[string][]string{
		"in one file":          {board + hookFile("")},
		"the connection later": {board, hookFile("")},
		"the board again":      {board + hookFile(""), board},
	} {
		b := setup(t)
		for _, file := range files {
			b.mustApply(t, file)
		}
		require.Equal(t, []string{"done"}, b.terminals(t), name)
		require.False(t, b.mustApply(t, files[len(files)-1]).Changed(), name)
	}
}

func TestAFileKeepsTheColumnForAbandonedWork(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, boardFile("{id: todo}, {id: done}, {id: dropped, terminal: true}")+hookFile(""))
	require.Equal(t, "dropped", b.hook(t).Columns.NotPlanned)
	board := boardFile("{id: todo}, {id: done}")
	for _, file := range []string{board, hookFile(""), board + hookFile("")} {
		require.False(t, b.mustApply(t, file).Changed(), file)
	}
}

func TestAStoredConnectionGetsNoColumnForAbandonedWork(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, boardFile("{id: todo}, {id: done}")+hookFile(""))
	b.mustApply(t, boardFile("{id: todo}, {id: done}, {id: dropped, terminal: true}")+hookFile(""))
	require.Empty(t, b.hook(t).Columns.NotPlanned)
}

func TestOmittedFieldsOfAConnection(t *testing.T) {
	t.Parallel()
	b := setup(t)
	fields := func() []bool {
		hook := b.hook(t)
		return []bool{hook.SyncsComments(), hook.TakesCommands(), hook.SyncsBlockers()}
	}
	b.mustApply(t, boardFile("{id: todo}, {id: done}")+hookFile(""))
	require.Equal(t, []bool{true, true, true}, fields(), "a new connection")
	require.Contains(t, b.mustApply(t, hookFile(", commands: false")).String(), "commands: true → false")
	require.False(t, b.mustApply(t, hookFile("")).Changed())
	require.Equal(t, []bool{true, false, true}, fields(), "an edit")

	stored := b.hook(t) // as 0.12.0 stores a file's connection
	stored.Comments = nil
	stored.Blockers = nil
	stored.Revision++
	require.NoError(t, b.Hooks().Save(t.Context(), stored))
	require.False(t, b.mustApply(t, hookFile("")).Changed())
	require.Equal(t, []bool{false, false, false}, fields(), "an upgrade")
	shown := config.Shown(stored.HookSpec)
	require.Equal(t, []*bool{new(false), new(false), new(false)}, []*bool{shown.Comments, shown.Commands, shown.Blockers}, "an export")
}
