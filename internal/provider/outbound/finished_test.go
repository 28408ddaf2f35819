package outbound_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnArchivedIssueStaysClosedUntilAPersonReopensIt(t *testing.T) {
	w := newWorld(t, true)
	board, err := w.Mem.Boards().Get(t.Context(), tenantID, "work")
	require.NoError(t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "archive", Terminal: true})
	board.Revision++
	require.NoError(t, w.Mem.Boards().Save(t.Context(), board))
	w.trigger("archive", `"on":{"board":"work","to":"done"},"do":{"move":"archive","comment":"Archived."}`)
	w.trigger("back", `"on":{"board":"work","from":"archive","to":"todo"},"do":{"comment":"It is back."}`)
	issue := w.repo.Open(t, writer, "A bug")
	issue.Edit(t, writer, giteatest.Object{"state": "closed"})
	w.await(func() bool {
		return len(w.rows(func(row *trigger.Effect) bool { return row.Job() == trigger.JobWriteBack && row.State.Over() })) == 1
	})
	require.True(t, issue.State(t).Closed)
	issue.Edit(t, writer, giteatest.Object{"state": "open"})
	w.says(issue, "It is back.")
}
