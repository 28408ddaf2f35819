package providertest

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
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

func TestAMoveToAColumnWithoutAStatusCreatesItsLabel(t *testing.T) {
	t.Parallel()
	w, issue := withUnlistedColumn(t)
	w.edit("one", tracker.Edit{Column: "qa"})
	w.fired()
	require.Equal(t, []string{"status/QA"}, issue.State(t).Labels)
}

func TestAMoveFailsIfItsStatusLabelIsDenied(t *testing.T) {
	t.Parallel()
	w, issue := withUnlistedColumn(t)
	w.fail("/labels", http.StatusForbidden)
	w.edit("one", tracker.Edit{Column: "qa"})
	w.await(func() bool {
		failed, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: 1})
		require.NoError(t, err)
		return len(failed) > 0
	})
	require.Equal(t, []string{"status/Review"}, issue.State(t).Labels)
	require.Equal(t, "qa", w.card("one").ColumnID)
}
