package providertest

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// withUnlistedColumn returns a polled issue, whose board has the column qa. No poll has found a status for qa.
func withUnlistedColumn(t *testing.T) (giteaWorld, *giteatest.Issue) {
	t.Helper()
	w := newGiteaWorld(t, false)
	board, err := w.Mem.Boards().Get(t.Context(), tenantID, boardID)
	require.NoError(t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "qa", Name: "QA"})
	board.Revision++
	require.NoError(t, w.Mem.Boards().Save(t.Context(), board))
	issue := w.repo.Open(t, writer, "one")
	issue.Label(t, writer, "status/Review")
	w.pollOnce()
	return w, issue
}

func TestAMoveFindsAStatusThatIsNewerThanThePoll(t *testing.T) {
	t.Parallel()
	w, issue := withUnlistedColumn(t)
	w.repo.Label(t, "status/QA")
	w.edit("one", tracker.Edit{Column: "qa"})
	w.fired()
	require.Equal(t, []string{"status/QA"}, issue.State(t).Labels)

	kinds := w.Kinds(t)
	w.pollOnce()
	require.Equal(t, "qa", w.card("one").ColumnID)
	require.Equal(t, kinds, w.Kinds(t), "the echo changes nothing")
}

func TestAMoveToAColumnWithoutAStatusStaysOnTheBoard(t *testing.T) {
	t.Parallel()
	for name, denied := range map[string]bool{"the statuses are listed": false, "the list is denied": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, issue := withUnlistedColumn(t)
			if denied {
				w.fail("/labels", http.StatusForbidden)
			}
			w.edit("one", tracker.Edit{Column: "qa"})
			w.fired() // no row fails
			require.Equal(t, []string{"status/Review"}, issue.State(t).Labels)
			require.Equal(t, "qa", w.card("one").ColumnID)
		})
	}
}
