package jira

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestEditedAndDeletedComments(t *testing.T) {
	t.Parallel()
	edited := strings.Replace(aComment, eventComment, eventCommentUpdated, 1) +
		`, "updated": "2026-01-02T03:05:05Z", "updateAuthor": {"accountId": "e", "accountType": "customer"}`
	inDataCenter := strings.NewReplacer(eventCommentUpdated, eventUpdated, `"summary"`, `"updated": "2026-01-02T03:05:05Z", "status": {"name": "Open"}, "summary"`)
	for _, body := range []string{edited, inDataCenter.Replace(edited)} {
		r := report(t, body+`}}`)
		require.Empty(t, r.Comments)
		edit := r.Revisions.Texts[0]
		require.Equal(t, time.Minute, edit.EditedAt.Sub(edit.At))
		require.Equal(t, tracker.Outsider, edit.Editor.Presumed)
	}
	for _, body := range []string{
		strings.Replace(aComment, eventComment, eventCommentDeleted, 1), edited + `, "visibility": {"type": "role"}`,
		strings.Replace(edited, "/fix", "Fix", 1) + `, "jsdPublic": false`,
	} {
		require.Equal(t, "5", report(t, body+`}}`).Revisions.Deleted[0].ID)
	}
}
