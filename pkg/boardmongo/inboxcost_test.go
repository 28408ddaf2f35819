package boardmongo_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Every page of the web UI and every batch of its stream counts the inbox.
func TestCountingTheInboxDoesNotGrowWithOpenPullRequests(t *testing.T) {
	t.Parallel()
	const searched = 1000
	w := newWaitingTenant(t, 0)
	measure := func(from, to int) (finds, documents int) {
		var ids []string
		for i := from; i < to; i++ {
			ids = append(ids, fmt.Sprint("pull", i))
		}
		for some := range slices.Chunk(ids, board.ChangeManyMax) {
			_, err := w.Board.ChangeMany(t.Context(), waiter, some, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				const url = "https://github.com/octo/hello/pull/7"
				links := []tracker.Link{{Key: url, Value: url, Reported: true, State: tracker.PullOpen}}
				return &tracker.Card{BoardID: "b", ColumnID: "todo", Title: "A card", Links: links}, &tracker.BoardEvent{Kind: tracker.KindCreated, ToColumn: "todo"}, nil
			})
			require.NoError(t, err)
		}
		w.sent.reset()
		inbox, err := ops.ReadInbox(t.Context(), w.store, waiter, false)
		require.NoError(t, err)
		require.Len(t, inbox.Items, min(to, 100))
		require.Equal(t, to > 100, inbox.AtLeast)
		t.Logf("%d pull requests: %s", to, w.sent)
		sent := w.sent.finds()
		for _, find := range sent {
			documents += planOf(t, w.store, find.body).Read
		}
		return len(sent), documents
	}
	few, _ := measure(0, 1)
	many, documents := measure(1, searched+300)
	require.Equal(t, few, many)
	require.Less(t, documents, searched+250)
}
