package api

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheManifestCoversCommentsBlockersAndLinks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.connectTo(t, b.role(t, trigger.RoleEditor, "acme", "e"), ConnectBody{Board: "hello", Address: b.URL})
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	var manifest struct {
		Permissions map[string]string `json:"default_permissions"`
		Events      []string          `json:"default_events"`
	}
	require.NoError(t, json.Unmarshal([]byte(githubconnect.Manifest(hook, "octo", b.URL, b.URL)), &manifest))
	require.Equal(t, map[string]string{"metadata": "read", "issues": "write", "actions": "read", "pull_requests": "write", "checks": "read", "statuses": "read"}, manifest.Permissions)
	require.ElementsMatch(t, []string{
		"issues", "issue_comment", "issue_dependencies", "pull_request", "pull_request_review", "pull_request_review_thread", "check_run", "workflow_run", "status",
	}, manifest.Events)
}

// The hook is created as `apply` or an earlier version creates it: without comments, blockers and links.
func TestConnectAgainAddsTheEventsOfNewFields(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	b.Hidden = append(b.Hidden, githubtest.Token)
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/boards", `{"name":"ours","columns":[{"id":"todo","name":"To do"},{"id":"done","name":"Done"}]}`, "").Status)
	status, answer := b.Raw(t, editor, "POST", "acme/hooks", `{"name":"ours","provider":"github","board":"ours","columns":{"open":"todo","closed":"done"},
		"server":"`+gh.URL+`","token":"`+githubtest.Token+`","repositories":["octo/hello"],"comments":false,"commands":false,"blockers":false}`)
	require.Equal(t, 201, status, answer)
	in := ConnectBody{Board: "ours", Address: b.URL}
	first := b.connectTo(t, editor, in).Hook
	require.False(t, first.SyncsComments() || first.SyncsBlockers())
	require.True(t, first.LinkPullRequests)

	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "ours")
	require.NoError(t, err)
	hook.Comments = new(true)
	hook.Revision++
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	checked := body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/ours/check", "", ""), 200)
	require.Contains(t, states(checked.Steps), "webhook failed")
	require.Contains(t, states(b.connectTo(t, editor, in).Steps), "webhook ok")
	gh.Wait()
	gh.Hold()
	repo.Open("mona", githubtest.IssueSpec{}).Comment("mona", "hello")
	held := gh.Held()
	require.Len(t, held, 2, "there is one webhook")
	require.Equal(t, "issue_comment", held[1].Event)
}
