package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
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
	steps, err := b.api.connections().Check(t.Context(), &trigger.Hook{TenantID: "acme", ID: "github", Revision: 1, Token: key, HookSpec: trigger.HookSpec{
		Provider: "github", BoardID: "issues", Server: gh.URL, AppID: app.ID, Repositories: []string{"octo/hello"}, LinkPullRequests: true,
	}})
	require.NoError(t, err)
	require.NotContains(t, states(githubconnect.Steps(steps)), "permissions failed")
	require.Contains(t, fmt.Sprint(steps), "without the permission Commit statuses: read")
	require.Contains(t, fmt.Sprint(steps), "The App does not send Pull request review threads, Statuses, so polling finds those")
}

func TestConnectNamesWhatCardsOfPullRequestsNeed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate()
	in := ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, PullRequests: true, Token: gh.NewToken(githubtest.Me, "issues:write")}
	steps := fmt.Sprint(b.connectTo(t, b.role(t, trigger.RoleEditor, "acme", "e"), in).Steps)
	require.Contains(t, steps, "Locking an issue needs Issues: write")
	require.Contains(t, steps, "Pull requests: write for labels, comments and locks")
	require.Contains(t, steps, "Pull requests get no cards without the permission Pull requests: read")
}

func TestTheCheckNamesWhatAnAppLacksForLocksAndCloses(t *testing.T) {
	t.Parallel()
	off := trigger.HookWrites{Moves: trigger.Off, Labels: trigger.Off, Comments: trigger.Off}
	for _, c := range []struct {
		writes trigger.HookWrites
		locks  trigger.Cards
		want   string
	}{
		{off, "", "The App has the permissions"},
		{off, trigger.CardsIssues, "The App lacks Issues: write Add"},
		{off, trigger.CardsPullRequests, "The App lacks Pull requests: write Add"},
		{trigger.HookWrites{ClosePullRequests: trigger.On}, "", "Pull requests: write for labels, comments, locks and writes.close_pull_requests"},
	} {
		b := setup(t)
		gh := githubtest.New(t)
		gh.Repo("octo/hello")
		app := gh.App("triggerd", b.URL+"/v1/tenants/acme/hooks/github", "secret")
		app.Events = []string{"issues", "pull_request", "pull_request_review", "check_run", "workflow_run"}
		app.Permissions["issues"] = "read"
		app.Permissions["pull_requests"] = "read"
		app.Install("octo")
		key, err := b.Sealer.Seal(trigger.HookOwner("acme", "github"), app.Key)
		require.NoError(t, err)
		lock := trigger.SubscriptionSpec{On: trigger.EventFilter{Cards: c.locks}, Do: &trigger.CardAction{Lock: new(true)}, Disabled: c.locks == ""}
		require.NoError(t, b.api.Store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "lock", Revision: 1, SubscriptionSpec: lock}))
		steps, err := b.api.connections().Check(t.Context(), &trigger.Hook{TenantID: "acme", ID: "github", Revision: 1, Token: key, HookSpec: trigger.HookSpec{
			Provider: "github", BoardID: "issues", Server: gh.URL, AppID: app.ID, Repositories: []string{"octo/hello"}, PullRequests: true, Writes: c.writes,
		}})
		require.NoError(t, err)
		require.Contains(t, fmt.Sprint(steps), c.want)
	}
}
