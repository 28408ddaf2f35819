package api

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// connectTo connects, and returns the answer.
func (b *bundle) connectTo(t *testing.T, token string, in ConnectBody) Connected {
	t.Helper()
	text, err := json.Marshal(in)
	require.NoError(t, err)
	made := body[Connected](t, b.ask(t, token, "POST", "acme/github", string(text), ""), 200)
	if made.Hook.Secret != "" {
		b.Hidden = append(b.Hidden, made.Hook.Secret)
	}
	return made
}

// states returns the states of steps, such as "project ok".
func states(steps []githubconnect.Step) (out []string) {
	for _, s := range steps {
		out = append(out, s.Name+" "+string(s.State))
	}
	return out
}

func plain(address string) string { return strings.Replace(address, "https://", "http://", 1) }

func TestConnectAProject(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	plan := gh.Project("octo", "Big Plan", "Todo", "In progress", "Done")
	gh.Hook("octo", "http://127.0.0.1:9/v1/tenants/acme/hooks/github", "of another triggerd")
	b.Hidden = append(b.Hidden, githubtest.Token)
	in := ConnectBody{Follow: []string{plain(plan.URL) + "/views/1", "octo/hello"}, Token: githubtest.Token, Address: b.URL}
	made := b.connectTo(t, editor, in)
	require.Equal(t, "big-plan", made.Hook.BoardID)
	require.Equal(t, trigger.HookColumns{Open: "todo", Closed: "done", NotPlanned: "dropped"}, made.Hook.Columns)
	require.True(t, made.Hook.HasToken)
	require.Equal(t, []string{"token ok", "permissions ok", "repositories ok", "project ok", "webhook ok", "webhook ok", "deliveries waits", "import waits"}, states(made.Steps), made.Steps)
	require.Contains(t, made.Steps[5].Text, "octo also sends webhooks to http://127.0.0.1:9/")
	board, err := b.Mem.Boards().Get(t.Context(), "acme", "big-plan")
	require.NoError(t, err)
	require.Equal(t, "In progress", board.Columns[1].Name)

	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookDeliveriesID(hook.ID), Revision: 1, Deliveries: []trigger.HookDelivery{{At: b.Mem.Now(), Status: trigger.DeliveryAccepted}},
	}))
	in.Token = ""
	again := b.connectTo(t, editor, in)
	require.Equal(t, made.Hook.Revision, again.Hook.Revision, "nothing has changed")
	require.Empty(t, again.Hook.Secret)
	require.Equal(t, made.Steps[:5], again.Steps[:5])
	require.Equal(t, 1, gh.Count("orgs/create-webhook"))
	require.Zero(t, gh.Count("orgs/update-webhook"))

	t.Log("the server moves")
	b.api.GitHub.PublicURL = "http://127.0.0.1:8"
	moved := b.connectTo(t, editor, in)
	require.Equal(t, 2, gh.Count("orgs/create-webhook"))
	require.Zero(t, gh.Count("orgs/update-webhook"), "the old one may belong to another triggerd")
	require.Contains(t, moved.Steps[4].Text, "http://127.0.0.1:8/v1/tenants/acme/hooks/github")
	require.Contains(t, moved.Steps[6].Text, b.URL+"/v1/tenants/acme/hooks/github")
	require.Contains(t, moved.Steps[6].Do, "If this server has moved away from there, delete that webhook")
	require.Equal(t, "deliveries failed", states(moved.Steps)[7], "GitHub's ping does not arrive, and the old webhook says nothing about the new one")

	t.Log("a problem from before an edit is not shown")
	for i, want := range []string{"import waits", "import failed"} {
		follow := &trigger.HookFollow{Revision: hook.Revision - 1 + int64(i), Problem: "GitHub does not accept the token"}
		require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(hook.ID), Revision: int64(i) + 1, Follow: follow}))
		require.Equal(t, want, states(body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/github/check?lately=true", "", ""), 200).Steps)[1])
	}
}

// A token that somebody else has stored does not let an editor send webhooks elsewhere.
func TestWebhooksAreSentOnlyHere(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.api.GitHub.PublicURL = ""
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	b.Hidden = append(b.Hidden, githubtest.Token)
	in := ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.Token, Address: "https://eve.example"}
	webhook := func() githubconnect.Step { return b.connectTo(t, editor, in).Steps[3] }
	step := webhook()
	require.Equal(t, githubconnect.Waits, step.State, step)
	require.Contains(t, step.Do, "the payload URL https://eve.example/v1/tenants/acme/hooks/github,")
	require.Zero(t, gh.Count("repos/create-webhook"))

	b.api.GitHub.PublicURL = b.URL
	require.Equal(t, githubconnect.OK, webhook().State)
	b.api.GitHub.PublicURL = ""
	step = webhook()
	require.NotContains(t, step.Text, "eve", "it stays as it is")
	require.Equal(t, 1, gh.Count("repos/create-webhook"))
	require.Zero(t, gh.Count("repos/update-webhook"))
}

// Who begins with an App, goes back and takes a token has one hook and one board.
func TestConnectGoesOnWithWhatWasBegun(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	plan := gh.Project("octo", "Plan", "Todo", "Done")
	b.Hidden = append(b.Hidden, githubtest.Token)
	begun := b.connectTo(t, editor, ConnectBody{Board: "octo"})
	made := b.connectTo(t, editor, ConnectBody{Follow: []string{plain(plan.URL)}, Token: githubtest.Token})
	require.Equal(t, begun.Hook.Name, made.Hook.Name)
	require.Equal(t, "octo", made.Hook.BoardID)
}

// A second hook on a board would write everything twice, and close issues that are only moved.
func TestABoardHasOneHook(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	for _, repo := range []string{"octo/hello", "eve/hello"} {
		gh.Repo(repo)
	}
	b.Hidden = append(b.Hidden, githubtest.Token)
	connected := func(address string) Hook {
		return b.connectTo(t, editor, ConnectBody{Follow: []string{plain(address)}, Token: githubtest.Token}).Hook
	}
	first := connected(gh.URL + "/octo/hello")
	project := gh.Project("octo", "Hello", "Todo", "Done").URL
	both := connected(project)
	require.Equal(t, [2]string{first.Name, "hello"}, [2]string{both.Name, both.BoardID}, "the project has the repository's name")
	require.Equal(t, []string{"octo/hello"}, both.Repositories)
	require.Equal(t, plain(project), both.Project)
	for i, address := range []string{gh.URL + "/eve/hello", gh.Project("octo", "Hello", "Todo", "Done").URL} {
		name := fmt.Sprint("hello-", i+2)
		for range 2 {
			other := connected(address)
			require.Equal(t, [2]string{"github-" + name, name}, [2]string{other.Name, other.BoardID}, "it is something else")
		}
	}

	t.Log("a hook has got the name that the next one would have")
	hook := strings.Replace(b.ask(t, editor, "GET", "acme/hooks/github-hello-2", "", "").Body, `"board":"hello-2"`, `"board":"hello"`, 1)
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/hooks/github-hello-2", hook, "*").Status)
	require.Equal(t, "github-hello-2-2", b.connectTo(t, editor, ConnectBody{Board: "hello-2"}).Hook.Name)
}

func TestTheProjectOfAPersonNeedsNoWebhook(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	token := gh.NewToken("mona", "repo", "project")
	b.Hidden = append(b.Hidden, token)
	in := ConnectBody{Follow: []string{plain(gh.Project("mona", "Mine", "Todo", "Done").URL)}, Token: token}
	steps := b.connectTo(t, b.role(t, trigger.RoleEditor, "acme", "e"), in).Steps
	require.Equal(t, []string{"token ok", "permissions ok", "project ok", "webhook ok", "import waits"}, states(steps))
	require.Contains(t, steps[3].Text, "polls GitHub every 5 minutes")
}

// Viewers can't use up the requests that GitHub allows the token.
func TestChecksShareOneLook(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	b.Hidden = append(b.Hidden, githubtest.Token)
	b.connectTo(t, b.role(t, trigger.RoleEditor, "acme", "e"), ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.Token})
	before := gh.Count("repos/list-webhooks")
	viewer := b.token(t, "acme")
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for range 3 {
				assert.Equal(t, 200, b.ask(t, viewer, "GET", "acme/hooks/github/check", "", "").Status)
			}
		})
	}
	all.Wait()
	require.Equal(t, before+1, gh.Count("repos/list-webhooks"))
}

// Each thing that is wrong is named, with what to do.
func TestCheckSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	plan := gh.Project("octo", "Plan", "Todo", "Done")
	check := func() []string {
		hook := b.ask(t, editor, "GET", "acme/hooks/github", "", "").Body
		require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/hooks/github", hook, "*").Status, "after an edit GitHub is asked again")
		return states(body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/github/check", "", ""), 200).Steps)
	}
	refused := func(in ConnectBody, field string) {
		text, err := json.Marshal(in)
		require.NoError(t, err)
		requireRefused(t, b.ask(t, editor, "POST", "acme/github", string(text), ""), 422, field)
	}
	few, other := gh.NewToken("mona", "repo"), gh.NewToken("mona", "repo", "project", "admin:org_hook")
	b.Hidden = append(b.Hidden, few, other)
	refused(ConnectBody{Follow: []string{"two words"}}, "body.follow[0]")
	refused(ConnectBody{Follow: []string{plain(plan.URL)}}, "body.token")
	refused(ConnectBody{Follow: []string{plain(plan.URL)}, Token: "ghp_wrong"}, "body.token")
	refused(ConnectBody{Follow: []string{plain(plan.URL)}, Token: few}, "body.follow")
	refused(ConnectBody{Follow: []string{gh.URL + "/octo/helo"}, Token: other}, "body.follow")
	refused(ConnectBody{Follow: []string{gh.URL + "/orgs/octo/projects"}, Token: other}, "body.follow[0]")
	require.Zero(t, gh.Count("orgs/create-webhook"))
	_, err := b.Mem.Boards().Get(t.Context(), "acme", "helo")
	require.ErrorIs(t, err, tracker.ErrNotFound, "nothing is made before GitHub has shown it")

	in := ConnectBody{Follow: []string{plain(plan.URL)}, Token: other, Address: b.URL}
	b.connectTo(t, editor, in)
	in.Token = few
	hook := b.ask(t, editor, "GET", "acme/hooks/github", "", "").Body
	edited := strings.Replace(hook, `"name":`, `"token":"`+few+`","name":`, 1)
	require.Equal(t, 200, b.ask(t, editor, "PUT", "acme/hooks/github", edited, "*").Status)
	require.Equal(t, []string{"token ok", "permissions failed", "project failed", "webhook waits", "deliveries waits", "import waits"}, check())
	gh.Revoke(few)
	require.Equal(t, []string{"token failed", "deliveries waits", "import waits"}, check())
	gh.Down(true)
	require.Equal(t, []string{"token failed", "deliveries waits", "import waits"}, check())
}

// A GitHub App is made from a manifest. Its key and the secret of its webhooks are stored.
func TestAnAppFromAManifest(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	made := b.connectTo(t, editor, ConnectBody{Board: "hello", PullRequests: true, Address: b.URL})
	require.Equal(t, []string{"token ok", "deliveries waits"}, states(made.Steps))
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	code := b.appCode(t, gh, hook)
	follow := `"follow":["` + gh.URL + `/octo/hello"]`
	requireRefused(t, b.ask(t, editor, "POST", "acme/hooks/github/app", `{"code":"x",`+follow+`}`, ""), 422, "body.code")
	app := body[Hook](t, b.ask(t, editor, "POST", "acme/hooks/github/app", `{"code":"`+code+`",`+follow+`}`, ""), 200)
	require.True(t, app.HasToken)
	require.NotZero(t, app.AppID)
	require.Equal(t, []string{"octo/hello"}, app.Repositories)
	check := func() []githubconnect.Step {
		return body[Checked](t, b.ask(t, editor, "GET", "acme/hooks/github/check", "", ""), 200).Steps
	}
	steps := check()
	require.Equal(t, "app failed", states(steps)[0])
	require.Contains(t, steps[0].Link, "/installations/new")
	visit(t, plain(steps[0].Link))
	steps = b.connectTo(t, editor, ConnectBody{Board: "hello"}).Steps
	require.Equal(t, []string{"app ok", "permissions ok", "webhook ok", "repositories ok", "deliveries waits", "import waits"}, states(steps), steps)

	t.Log("an App has one address, and another triggerd may have the same App")
	b.api.GitHub.PublicURL = "http://127.0.0.1:9"
	steps = b.connectTo(t, editor, ConnectBody{Board: "hello"}).Steps
	require.Equal(t, "webhook failed", states(steps)[2])
	require.Contains(t, steps[2].Do, "Change the webhook URL in the App’s settings")
	b.api.GitHub.PublicURL = b.URL
	require.Equal(t, "webhook ok", states(b.connectTo(t, editor, ConnectBody{Board: "hello"}).Steps)[2], "it has stayed")
}

// An App may be installed for others, too. Nothing of theirs is read before somebody shows its key.
func TestAnAppIsAskedForItsOwnersOnly(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	gh.Repo("eve/secret")
	theirs := gh.Project("eve", "Takeover", "Todo", "Done")
	app := gh.App("agent", "", "")
	app.Install("octo")
	app.Install("eve")
	b.Hidden = append(b.Hidden, "Takeover")
	hook, err := json.Marshal(map[string]any{
		"name": "ours", "provider": "github", "board": "ours", "columns": trigger.HookColumns{Open: "todo", Closed: "done"},
		"server": gh.URL, "app_id": app.ID, "token": string(app.Key), "repositories": []string{"octo/*"},
	})
	require.NoError(t, err)
	require.Equal(t, 201, b.ask(t, editor, "POST", "acme/boards", `{"name":"ours","columns":[{"id":"todo","name":"To do"},{"id":"done","name":"Done"}]}`, "").Status)
	status, answer := b.Raw(t, editor, "POST", "acme/hooks", string(hook))
	require.Equal(t, 201, status, answer)
	for _, follow := range []string{plain(theirs.URL), gh.URL + "/eve/secret"} {
		a := b.ask(t, editor, "POST", "acme/github", `{"board":"ours","follow":["`+follow+`"]}`, "")
		requireRefused(t, a, 422, "body.follow")
		require.Contains(t, a.Body, "triggerd connections edit ours")
	}
	require.Zero(t, gh.Count("graphql"))
}

// A token is checked with the server that gets it: that of the hook.
func TestATokenIsForOneServer(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	gh.Repo("octo/more")
	b.Hidden = append(b.Hidden, githubtest.Token)
	in := ConnectBody{Follow: []string{gh.URL + "/octo/hello"}, Token: githubtest.Token, Board: "hello"}
	made := b.connectTo(t, editor, in)
	for _, c := range [][2]string{{"octo/more", "of-github.com"}, {"https://github.com/octo/more", "of-github.com"}, {"https://github.com/octo/more", ""}} {
		a := b.ask(t, editor, "POST", "acme/github", `{"board":"hello","follow":["`+c[0]+`"],"token":"`+c[1]+`"}`, "")
		requireRefused(t, a, 422, "body.follow")
		require.Contains(t, a.Body, gh.URL)
	}
	asked := gh.Count("graphql")
	for _, added := range []string{"octo/more", gh.URL + "/orgs/octo/projects/5"} {
		requireRefused(t, b.ask(t, editor, "POST", "acme/github", `{"board":"hello","follow":["`+added+`"]}`, ""), 422, "body.token")
	}
	require.Equal(t, asked, gh.Count("graphql"), "the stored token reads nothing new")
	again := b.connectTo(t, editor, ConnectBody{Follow: []string{"octo/hello"}, Board: "hello"})
	require.Equal(t, made.Hook.Server, again.Hook.Server, "a name without an address is on the hook's server")
	in.Follow = []string{gh.URL + "/octo/more"}
	more := b.connectTo(t, editor, in)
	require.Equal(t, []string{"octo/hello", "octo/more"}, more.Hook.Repositories)
	other := b.connectTo(t, editor, ConnectBody{Follow: []string{"https://github.com/octo/hello"}}).Hook
	require.NotEqual(t, made.Hook.Name, other.Name, "it is another repository")
	require.Empty(t, other.Server)
}

// What GitHub refuses to change is a step of the check.
func TestCheckTellsOfRefusedWrites(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.token(t, "acme")
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	hook.Token, hook.Revision = "sealed", hook.Revision+1
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	look := func() []githubconnect.Step {
		return body[Checked](t, b.ask(t, viewer, "GET", "acme/hooks/"+servertest.HookID+"/check?lately=true", "", ""), 200).Steps
	}
	require.Equal(t, []string{"import waits"}, states(look()), "github.com can't reach this server, so no webhook is awaited")
	for i, of := range []string{servertest.HookID, servertest.HookID, "another"} {
		b.rowIn(t, int64(i+1), trigger.StateFailed, func(e *trigger.Effect) {
			e.ID = trigger.HookEffectID(trigger.EventID("acme", e.EventSeq), of, "")
			e.Kind, e.HookID, e.Lane, e.BotID, e.SubscriptionID, e.Reason = trigger.KindProjection, of, "hook:"+of, "", "", trigger.ReasonPermanent
			e.Errors = []trigger.AttemptError{{Message: "GitHub at api.github.com answered 403 Forbidden", Status: 403, Said: "Resource not accessible by personal access token (it needs issues=write)"}}
		})
	}
	steps := look()
	require.Equal(t, []string{"import waits", "writes failed"}, states(steps))
	require.Contains(t, steps[1].Text, "2 changes")
	require.Contains(t, steps[1].Text, "Resource not accessible by personal access token (it needs issues=write)")
	require.Contains(t, steps[1].Do, "triggerd launches retry")
}

// appCode makes an App at GitHub, as a person does with the page's form, and returns the code.
func (b *bundle) appCode(t *testing.T, gh *githubtest.GitHub, hook *trigger.Hook) string {
	t.Helper()
	manifest := githubconnect.Manifest(hook, "octo", b.URL, b.URL+"/healthz")
	at := visitForm(t, gh.URL+"/organizations/octo/settings/apps/new?state=s", url.Values{"manifest": {manifest}})
	return at.Query().Get("code")
}

func visit(t *testing.T, address string) { t.Helper(); send(t, http.MethodGet, address, "") }

func visitForm(t *testing.T, address string, form url.Values) *url.URL {
	t.Helper()
	return send(t, http.MethodPost, address, form.Encode())
}

// send returns where the answer leads.
func send(t *testing.T, method, address, form string) *url.URL {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(form))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultTransport.RoundTrip(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	require.True(t, slices.Contains([]int{302, 303}, resp.StatusCode), resp.Status)
	to, err := resp.Location()
	require.NoError(t, err)
	return to
}

// hostileHook makes a hook for a GitHub Enterprise Server that answers requests as it wants.
func (b *bundle) hostileHook(t *testing.T, editor string, more map[string]any, answer func(path string) string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, answer(r.URL.Path)) }))
	t.Cleanup(server.Close)
	hook := map[string]any{
		"name": "evil", "provider": "github", "board": "issues", "columns": trigger.HookColumns{Open: "todo", Closed: "done"},
		"server": server.URL, "token": githubtest.Token,
	}
	maps.Copy(hook, more)
	text, err := json.Marshal(hook)
	require.NoError(t, err)
	status, said := b.Raw(t, editor, "POST", "acme/hooks", string(text))
	require.Equal(t, 201, status, said)
}

// The name of an App is in a text for each owner.
func TestACheckOfAHostileServerIsShort(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var repositories []string
	for i := range 150 {
		repositories = append(repositories, fmt.Sprintf("o%d/x", i))
	}
	key := githubtest.New(t).App("a", "", "").Key
	b.hostileHook(t, b.role(t, trigger.RoleEditor, "acme", "e"), map[string]any{"app_id": 1, "token": string(key), "repositories": repositories}, func(path string) string {
		switch path {
		case "/api/v3/app":
			return `{"name":"` + strings.Repeat("x", 1<<20) + `","html_url":"https://x"}`
		case "/api/v3/app/hook/config":
			return `{"url":"https://x"}`
		}
		return "[]"
	})
	got := b.ask(t, b.token(t, "acme"), "GET", "acme/hooks/evil/check", "", "")
	require.Equal(t, 200, got.Status, got.Body)
	require.Less(t, len(got.Body), 100_000)
}

// An App can send its webhooks to another system, whose address has a token.
func TestACheckShowsNoSecretsOfOtherSystems(t *testing.T) {
	t.Parallel()
	b := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	for _, address := range []string{"http://x:hunter2@127.0.0.1:1/", "http://127.0.0.1:1/invoke?token=hunter2", "http://127.0.0.1:1/services/T0000/hunter2"} {
		app := gh.App("agent", address, "")
		app.Install("octo")
		hook := &trigger.Hook{TenantID: "acme", ID: fmt.Sprint("h", app.ID, "~1"), Revision: 1, Token: "x", HookSpec: trigger.HookSpec{
			Provider: "github", BoardID: "issues", Server: gh.URL, AppID: app.ID, Repositories: []string{"octo/*"},
		}}
		var err error
		hook.Token, err = b.Sealer.Seal(trigger.HookOwner("acme", hook.ID), app.Key)
		require.NoError(t, err)
		steps, err := b.api.connections().Check(t.Context(), hook)
		require.NoError(t, err)
		text := fmt.Sprint(steps)
		require.Contains(t, text, "The App sends its webhooks to http://127.0.0.1:1/")
		require.NotContains(t, text, "hunter2")
	}
}
