package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestApplyKeepsTheColumnsOfATracker(t *testing.T) {
	t.Parallel()
	b := setup(t)
	board := func(ids ...string) string {
		return "tenants:\n- id: home\n  boards: [{name: work, columns: [{id: " + strings.Join(ids, "}, {id: ") + "}]}]\n"
	}
	b.mustApply(t, board("todo", "ready", "qa", "staging", "spare", "done")+
		"  hooks: [{name: git, provider: gitea, server: 'https://git.example.com', board: work, columns: {open: todo, closed: done}, secret: {file: /run/secrets/github}}]")
	hook, err := b.Hooks().Get(t.Context(), "home", "git")
	require.NoError(t, err)
	require.NoError(t, b.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "home", ID: trigger.HookFollowID(hook.ID), Revision: 1,
		Follow: &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "1", Column: "ready"}, {ID: "2", Column: "qa"}, {ID: "3", Column: "staging"}}},
	}))
	columns := func() (ids []string) {
		stored, err := b.Boards().Get(t.Context(), "home", "work")
		require.NoError(t, err)
		for _, c := range stored.Columns {
			ids = append(ids, c.ID)
		}
		return ids
	}

	unchanged := b.mustApply(t, board("todo", "ready", "spare", "done"))
	require.False(t, unchanged.Changed())
	require.Contains(t, unchanged.String(), "the column qa is not in the file, and is kept because it stands for a status on Gitea")

	b.mustApply(t, board("todo", "ready", "review", "done"))
	require.Equal(t, []string{"todo", "ready", "qa", "staging", "review", "done"}, columns())

	b.mustApply(t, board("todo", "ready", "test, name: QA", "done"))
	require.Equal(t, []string{"todo", "ready", "staging", "test", "done"}, columns(), "a column of the same name replaces it")
}
