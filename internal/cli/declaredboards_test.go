package cli

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestBoardsShowTheirDeclaration(t *testing.T) {
	t.Parallel()
	o := newOps(t)
	declare := func(name string, d tracker.Declaration, columns ...tracker.Column) {
		board := tracker.Board{TenantID: "acme", ID: name, Revision: 1, Declared: &d, BoardSpec: tracker.BoardSpec{Columns: columns}}
		require.NoError(t, o.store.Boards().Save(t.Context(), &board))
	}
	declare("a-bare", tracker.Declaration{Version: 1798761600000, Title: "Website"})
	declare("a-gone", tracker.Declaration{Version: 7, Retired: true})
	list := o.ok(t, "boards", "ls", "--tenant", "acme")
	require.Regexp(t, `a-bare +Website .* version 1798761600000`, list)
	require.NotContains(t, list, "a-gone")
	require.Regexp(t, `declared:? +deleted in version 7`, o.ok(t, "boards", "show", "a-gone", "--tenant", "acme"))
	require.Contains(t, o.run(t, "boards", "edit", "a-bare", "--column", "todo", "--tenant", "acme").err, "belongs to an application")

	for i := range tracker.BoardsMax + 1 {
		declare(fmt.Sprintf("b%03d", i), tracker.Declaration{Version: 1}, tracker.Column{ID: "c1", Name: "In review"})
	}
	o.ok(t, "triggers", "create", "last", "--bot", "fixer", "--board", "b100", "--to", "c1", "--tenant", "acme")
	require.Contains(t, o.ok(t, "triggers", "show", "last", "--tenant", "acme"), "In review", "the board is on the second page")
}
