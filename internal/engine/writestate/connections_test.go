package writestate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// usedTables records each use of the boards and of the hooks' states.
type usedTables struct {
	trigger.Tables
	used []string
}

func (u *usedTables) Boards() trigger.Table[tracker.Board] {
	u.used = append(u.used, "board")
	return u.Tables.Boards()
}

func (u *usedTables) HookStates() trigger.Table[trigger.HookState] {
	u.used = append(u.used, "statuses")
	return u.Tables.HookStates()
}

func TestAMoveReadsStatusesOnlyIfTheyMatter(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		provider, to, statusLabels string
		want                       []string
	}{
		{"github", "done", "", nil},
		{"github", "doing", "", nil},
		{"gitea", "done", "status", nil},
		{"gitea", "doing", "status", nil},
		{"linear", "doing", "", []string{"statuses"}},
	} {
		hook := &trigger.Hook{TenantID: "acme", ID: "issues", Revision: 1, HookSpec: trigger.HookSpec{Provider: c.provider, BoardID: "work", StatusLabels: c.statusLabels}}
		hook.Columns.Closed = "done"
		*hook.TokenField() = "sealed"
		store := &usedTables{Tables: boardmem.New()}
		require.NoError(t, store.Hooks().Save(t.Context(), hook))
		reader := NewReader(store, "acme")
		reader.UseBoard(&tracker.Board{ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "doing"}, {ID: "done"}}}})
		card := &tracker.Card{BoardID: "work", ColumnID: c.to, External: &tracker.External{Provider: c.provider, URL: hook.ServerURL() + "/octo/hello/issues/1"}}
		moved := &tracker.BoardEvent{Kind: tracker.KindMoved, Before: &tracker.Snapshot{BoardID: "work"}, After: card.Snapshot()}
		for range 2 {
			_, err := reader.Notes(t.Context(), card, moved)
			require.NoError(t, err)
		}
		require.Equal(t, c.want, store.used, c)
	}
}

func TestAnEditWithoutAScopedLabelReadsNothing(t *testing.T) {
	t.Parallel()
	card := &tracker.Card{External: &tracker.External{Provider: "gitea"}}
	require.NotPanics(t, func() {
		_, err := NewReader(nil, "acme").PlannerFor(t.Context(), card, tracker.Edit{Column: "done", AddLabels: []string{"stale"}})
		require.NoError(t, err)
	})
}
