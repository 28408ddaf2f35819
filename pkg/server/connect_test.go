package server

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// If GitHub signs with another secret than the hook's, connecting it again sets the hook's there.
func TestConnectSetsTheSecret(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	b := start(t, func(_ *bundle, p *Params) {
		http := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
		t.Cleanup(http.Close)
		p.GitHub = http
	})
	b.server.api.Connections.PublicURL = b.URL
	b.Hidden = append(b.Hidden, githubtest.Token)
	admin, hooks := b.token(t, ""), "/v1/tenants/acme/hooks/"
	arrives := func(steps []githubconnect.Step) githubconnect.Step {
		return steps[slices.IndexFunc(steps, func(s githubconnect.Step) bool { return s.Name == "deliveries" })]
	}
	board := "issues"
	again := func() api.Connected {
		return as[api.Connected](t, 200, b.send(t, admin, "POST", "/v1/tenants/acme/github", "", `{"board":"`+board+`","follow":["`+gh.URL+`/octo"],"token":"`+githubtest.Token+`"}`))
	}
	hook := again().Hook.Name
	lately := func(state githubconnect.State) func() bool {
		return func() bool {
			return arrives(as[api.Checked](t, 200, b.get(t, admin, hooks+hook+"/check?lately=true")).Steps).State == state
		}
	}
	require.Eventually(t, lately(githubconnect.OK), servertest.Wait, servertest.Tick, "GitHub's ping")

	other, err := b.Sealer.Seal(trigger.HookOwner("acme", hook), []byte("another secret of the hook"))
	require.NoError(t, err)
	have, err := b.Mem.Hooks().Get(t.Context(), "acme", hook)
	require.NoError(t, err)
	have.Secret, have.Revision = other, have.Revision+1
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), have))
	repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	require.Eventually(t, lately(githubconnect.Failed), servertest.Wait, servertest.Tick)
	step := arrives(again().Steps)
	require.Equal(t, githubconnect.OK, step.State, step)

	t.Log("a hook is made anew, and GitHub has the secret of the old one")
	board, hook = "fresh", "github"
	require.Equal(t, hook, again().Hook.Name)
	require.Eventually(t, lately(githubconnect.OK), servertest.Wait, servertest.Tick, "GitHub's ping")
	made := gh.Count("orgs/create-webhook")
	require.Equal(t, 200, b.send(t, admin, "DELETE", hooks+hook, "", "").Status)
	require.Equal(t, hook, again().Hook.Name)
	require.Eventually(t, lately(githubconnect.OK), servertest.Wait, servertest.Tick, "GitHub's ping has the new secret")
	require.Equal(t, made, gh.Count("orgs/create-webhook"))
}

// People connect a repository, and later the project on which they plan its issues.
func TestAProjectComesToTheBoardOfItsRepository(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Clock(func() time.Time { return time.Now().Add(time.Second) })
	plan := gh.Project("octo", "Plan", "Backlog", "Ready", "Done")
	plan.Move("mona", gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "A bug"}), "Ready")
	b := start(t, func(_ *bundle, p *Params) {
		http := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
		t.Cleanup(http.Close)
		p.GitHub, p.Timing.GitHubEvery = http, time.Second
	})
	b.server.api.Connections.PublicURL = b.URL
	b.Hidden = append(b.Hidden, githubtest.Token)
	admin := b.token(t, "")
	connected := func(more, address string) string {
		return as[api.Connected](t, 200, b.send(t, admin, "POST", "/v1/tenants/acme/github", "", `{`+more+`"follow":["`+address+`"],"token":"`+githubtest.Token+`"}`)).Hook.Name
	}
	imported := func(hook string, want githubconnect.State) (step githubconnect.Step) {
		require.Eventually(t, func() bool {
			steps := as[api.Checked](t, 200, b.get(t, admin, "/v1/tenants/acme/hooks/"+hook+"/check?lately=true")).Steps
			step = steps[slices.IndexFunc(steps, func(s githubconnect.Step) bool { return s.Name == "import" })]
			return step.State == want
		}, servertest.Wait, servertest.Tick)
		return step
	}
	awaitCard := func(query string) {
		require.Eventually(t, func() bool {
			return len(as[api.Page[api.ListedCard]](t, 200, b.get(t, admin, "/v1/tenants/acme/cards?"+query)).Items) == 1
		}, servertest.Wait, servertest.Tick, query)
	}
	repository := connected("", gh.URL+"/octo/hello")
	imported(repository, githubconnect.OK)
	awaitCard("board=hello") // an issue as new as the hook gets its card after the import
	project := connected("", gh.URL+"/orgs/octo/projects/1")
	require.NotEqual(t, repository, project)
	require.Contains(t, imported(project, githubconnect.Failed).Text, "1 issue of the project is on the board hello")

	t.Log("what the step says works")
	require.Equal(t, repository, connected(`"board":"hello",`, gh.URL+"/orgs/octo/projects/1"))
	require.Equal(t, 200, b.send(t, admin, "DELETE", "/v1/tenants/acme/hooks/"+project, "", "").Status)
	awaitCard("board=hello&column=ready")
	imported(repository, githubconnect.OK)
}

// Anybody can send a request to a hook's address. Only what GitHub sends can be a fault.
func TestStrangersCauseNoFault(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	b := start(t)
	viewer, at := b.token(t, "acme"), "/v1/tenants/acme/hooks/"+servertest.HookID
	deliveries := func() githubconnect.Step {
		return as[api.Checked](t, 200, b.get(t, viewer, at+"/check?lately=true")).Steps[0]
	}
	troubles := func() int {
		return len(as[ops.HealthReport](t, 200, b.get(t, viewer, "/v1/tenants/acme/status")).Troubles)
	}
	stranger := func(n int) {
		for _, signature := range []string{"", "sha256=00"} {
			b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), edit: func(r *http.Request) { r.Header.Set(githubsync.HeaderSignature, signature) }})
		}
		b.latest(t, viewer, n)
	}
	stranger(2)
	require.Equal(t, githubconnect.Waits, deliveries().State, "GitHub's first webhook is still to come")
	require.Zero(t, troubles())

	gh.Hook("octo/hello", b.URL+at, "wrong")
	b.latest(t, viewer, 3)
	require.Equal(t, githubconnect.Waits, deliveries().State, "a stranger could have sent the same")
	require.Contains(t, deliveries().Text, "was rejected: X-Hub-Signature-256 does not match")
	require.Zero(t, troubles())

	gh.Hook("octo", b.URL+at, servertest.HookSecret)
	b.latest(t, viewer, 4)
	stranger(6)
	require.Equal(t, githubconnect.OK, deliveries().State)
	require.Zero(t, troubles())

	t.Log("the secret is changed here, and not on GitHub")
	other, err := b.Sealer.Seal(trigger.HookOwner("acme", servertest.HookID), []byte("another secret of the hook"))
	require.NoError(t, err)
	have, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	have.Secret, have.Revision = other, have.Revision+1
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), have))
	repo.Open("mona", githubtest.IssueSpec{Title: "A bug"})
	b.latest(t, viewer, 8)
	require.Equal(t, githubconnect.Failed, deliveries().State)
	require.Equal(t, 1, troubles())
}
