package boardmongo_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestAListSkipsTheRestOfAColumnWithoutAQuery(t *testing.T) {
	t.Parallel()
	w := newWaitingTenant(t, 0)
	w.sent.reset()
	after := &tracker.CardKey{BoardID: "b", ColumnID: "plain", Position: tracker.PositionLast}
	page, err := w.store.CardList(t.Context(), tracker.CardListParams{TenantID: waiter, BoardID: "b", After: after, Limit: 1})
	require.NoError(t, err)
	require.Len(t, page.Cards, 1)
	require.Equal(t, "todo", page.Cards[0].ColumnID)
	require.Len(t, w.sent.finds(), 1)
}
