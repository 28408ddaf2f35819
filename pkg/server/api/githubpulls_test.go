package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheCheckNamesWhatPullRequestsLack(t *testing.T) {
	t.Parallel()
	for permissions, want := range map[string][]string{
		"pull_requests:read actions:read statuses:read": nil,
		"pull_requests:read actions:read":               {"Commit statuses: read"},
		"statuses:read":                                 {"Actions: read", "Pull requests: read"},
	} {
		b := setup(t)
		gh := githubtest.New(t)
		gh.Repo("octo/hello").MakePrivate()
		editor := b.role(t, trigger.RoleEditor, "acme", "e")
		in := ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.FineToken}
		b.connectTo(t, editor, in)
		in.Token = gh.NewToken(githubtest.Me, strings.Fields("issues:write "+permissions)...)
		var named []string
		for _, step := range b.connectTo(t, editor, in).Steps {
			if _, permission, ok := strings.Cut(step.Text, "without the permission "); ok {
				named = append(named, permission)
			}
		}
		require.Equal(t, want, named, permissions)
	}
}

func TestAnAppWithoutStatusesStillWorks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	app := gh.App("triggerd", b.URL+"/v1/tenants/acme/hooks/github", "secret")
	app.Events = []string{"issues", "issue_comment", "pull_request", "pull_request_review", "check_run", "workflow_run"}
	delete(app.Permissions, "statuses")
	app.Install("octo")
	key, err := b.Sealer.Seal(trigger.HookOwner("acme", "github"), app.Key)
	require.NoError(t, err)
	steps, err := b.api.GitHub.Check(t.Context(), &trigger.Hook{TenantID: "acme", ID: "github", Revision: 1, Token: key, HookSpec: trigger.HookSpec{
		Provider: "github", BoardID: "issues", Server: gh.URL, AppID: app.ID, Repositories: []string{"octo/hello"}, LinkPullRequests: true,
	}})
	require.NoError(t, err)
	require.NotContains(t, states(steps), "permissions failed")
	require.Contains(t, fmt.Sprint(steps), "without the permission Commit statuses: read")
	require.Contains(t, fmt.Sprint(steps), "The App does not send Pull request review threads, Statuses, so polling finds those")
}
