package gitea_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func testAttachments(t *testing.T, f *fixture) {
	t.Helper()
	f.hook.Comments = new(true)
	issue := f.Open(t, outsider, "It crashes")
	log := issue.Attach(t, outsider, "crash.log")
	shot := issue.CommentWithFile(t, writer, "Here too", "shot.png")
	issue.CommentWithFile(t, outsider, "Run this", "run.txt")
	r := f.read(t, issue)
	require.Equal(t, map[string][]tracker.Attachment{
		"":                          {{Name: "crash.log", URL: log.URL}},
		"gitea-" + r.Comments[0].ID: {{Name: "shot.png", URL: shot.URL}},
	}, r.Issue.Attachments)

	issue.Do(t, outsider, http.MethodPatch, fmt.Sprint("/assets/", log.ID), object{"name": "other.log"}, nil)
	renamed := f.read(t, issue)
	require.Equal(t, "other.log", renamed.Issue.Attachments[""][0].Name)
	require.Equal(t, r.Issue.UpdatedAt, renamed.Issue.UpdatedAt, "nothing else tells of a rename")

	f.Hook(t, f.address, secret)
	second := issue.Attach(t, outsider, "second.log")
	require.Contains(t, f.next(t).Reports[0].Issue.Attachments[""], tracker.Attachment{Name: "second.log", URL: second.URL})
}
