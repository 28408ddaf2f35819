package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestTimelineByAPI(t *testing.T) {
	t.Parallel()
	b := history(t)
	viewer, editor := b.token(t, "acme"), b.role(t, trigger.RoleEditor, "acme", "e")
	card := "/v1/tenants/acme/cards/" + servertest.IssueCard()
	require.Equal(t, http.StatusCreated, b.post(t, editor, card+"/comments", `{"body":"please"}`).Status)
	b.AwaitTail(t)

	page := decoded[Page[TimelineEntry]](t, b.get(t, viewer, card+"/timeline"))
	require.Empty(t, page.Next)
	require.Equal(t, "please", page.Items[0].Comment.Text)
	oldest := page.Items[len(page.Items)-1]
	require.Equal(t, tracker.KindCreated, oldest.Kind)
	require.Len(t, oldest.Effects, 1)
	require.Equal(t, ops.AnswerFired, oldest.Effects[0].Answer)
	require.Equal(t, "run-1", oldest.Effects[0].RunID)
	require.NotNil(t, page.Items[0].Effects, "a list, and not null")

	var all []TimelineEntry
	for next := ""; ; {
		part := decoded[Page[TimelineEntry]](t, b.get(t, viewer, card+"/timeline?limit=1&after="+next))
		all = append(all, part.Items...)
		if next = part.Next; next == "" {
			break
		}
	}
	require.Equal(t, page.Items, all)

	require.Equal(t, http.StatusNotFound, b.get(t, viewer, "/v1/tenants/acme/cards/nobody/timeline").Status)
	for _, cursor := range []string{"x", newCursor("timeline/other", "1/0"), newCursor("timeline/"+servertest.IssueCard(), "0/0"), newCursor("timeline/"+servertest.IssueCard(), "1/-1")} {
		refusedField(t, b.get(t, viewer, card+"/timeline?after="+cursor), "query.after")
	}

	// A deleted card still has its history.
	require.Equal(t, http.StatusNoContent, b.send(t, editor, http.MethodDelete, card, "", "").Status)
	page = decoded[Page[TimelineEntry]](t, b.get(t, viewer, card+"/timeline"))
	require.Equal(t, tracker.KindDeleted, page.Items[0].Kind)
}
