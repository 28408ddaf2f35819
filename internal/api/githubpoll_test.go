package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectWithoutAPublicAddress(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.api.GitHub.PublicURL = ""
	b.api.GitHub.PollEvery = 15 * time.Second
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate()
	token := gh.NewToken("mona", "repo")
	b.Hidden = append(b.Hidden, token)
	made := b.connectTo(t, editor, ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: token, Address: "http://localhost:8080"})
	checked := body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/github/check", "", ""), 200)
	for _, steps := range [][]githubconnect.Step{made.Steps, checked.Steps} {
		require.Equal(t, []string{"token ok", "permissions ok", "repositories ok", "webhook ok", "import waits"}, states(steps))
		require.Contains(t, steps[3].Text, "polls GitHub every 15 seconds")
	}
	require.Zero(t, gh.Count("repos/list-webhooks"))
}

func TestConnectNamesSingleSignOn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	gh.RequireSSO("octo")
	b.Hidden = append(b.Hidden, githubtest.Token)
	got := b.ask(t, editor, "POST", "acme/github", `{"follow":["`+gh.URL+`/octo/hello"],"token":"`+githubtest.Token+`"}`, "")
	requireRefused(t, got, 422, "body.token")
	require.Contains(t, got.Body, gh.URL+"/orgs/octo/sso?authorization_request=")

	step := b.connectTo(t, editor, ConnectBody{Follow: []string{gh.URL + "/octo"}, Token: githubtest.Token}).Steps[2]
	require.Equal(t, githubconnect.Failed, step.State)
	require.Contains(t, step.Text, "requires SAML single sign-on")
	require.Equal(t, gh.URL+"/settings/tokens", step.Link)
}
