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
		to, statusLabels string
		want             []string
	}{{"done", "", nil}, {"doing", "status", nil}, {"doing", "", []string{"statuses"}}} {
		hook := &trigger.Hook{ID: "issues", HookSpec: trigger.HookSpec{BoardID: "work", StatusLabels: c.statusLabels}}
		hook.Columns.Closed = "done"
		*hook.TokenField() = "sealed"
		store := &usedTables{Tables: boardmem.New()}
		reader := NewReader(store, "acme")
		reader.UseBoard(&tracker.Board{ID: "work", BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "doing"}, {ID: "done"}}}})
		for range 2 {
			_, err := reader.connection(t.Context(), hook, &Change{Parts: []Part{Move}, To: c.to})
			require.NoError(t, err)
		}
		require.Equal(t, c.want, store.used, c)
	}
}
