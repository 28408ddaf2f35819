package web

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Without a token, people add the webhook. Its secret is shown once.
func TestConnectByWebhook(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/connect").Body, "What should become cards?")
	got := v.post(t, "/w/acme/connect", "how", "webhook", "board", "hello", "columns", "Backlog")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "Columns must have at least two names")
	require.Contains(t, got.Body, `value="hello"`)
	got = v.post(t, "/w/acme/connect", "how", "webhook", "follow", "octo hello/", "board", "hello")
	require.NotContains(t, got.Body, "body.follow")

	s = setup(t)
	v = s.as(t, trigger.RoleEditor)
	got = v.post(t, "/w/acme/connect", "how", "webhook", "board", "hello", "columns", "Backlog, In progress, Done")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	secret := shownSecret.FindStringSubmatch(got.Body)
	require.NotNil(t, secret, got.Body)
	require.Contains(t, got.Body, "/v1/tenants/acme/hooks/github<")
	board, err := s.Mem.Boards().Get(t.Context(), "acme", "hello")
	require.NoError(t, err)
	require.Equal(t, "in-progress", board.Columns[1].ID)
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	require.Equal(t, trigger.HookColumns{Open: "backlog", Closed: "done", NotPlanned: "dropped"}, hook.Columns)
	require.NotContains(t, v.get(t, "/w/acme/connect/github").Body, secret[1])
	require.Contains(t, v.get(t, "/w/acme/connect/github/lately").Body, "No webhook has arrived yet")
	require.Contains(t, v.get(t, "/w/acme/connect/github").Body, "Add the webhook on GitHub")
	require.Regexp(t, `Not finished: .*github</a> on the board hello`, v.get(t, "/w/acme/connect").Body)
	require.Contains(t, v.get(t, "/w/acme/connect/github").Body, `href="/w/acme/connect?board=hello"`)
	require.Contains(t, v.get(t, "/w/acme/connect?board=hello").Body, `value="hello"`)
	require.NoError(t, s.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookDeliveriesID(hook.ID), Revision: 1, Deliveries: []trigger.HookDelivery{{At: s.Mem.Now(), Event: "ping", Status: trigger.DeliveryAccepted}},
	}))
	require.Regexp(t, `Connected: .*github</a> on the board hello`, v.get(t, "/w/acme/connect").Body)
	require.NotContains(t, v.get(t, "/w/acme/connect/github").Body, "Add the webhook on GitHub")
	require.Equal(t, "/w/acme/connect/github", v.post(t, "/w/acme/connect", "how", "webhook", "board", "hello").Path, "one webhook is enough")

	require.Equal(t, "/w/acme/connect/"+servertest.HookID, v.post(t, "/w/acme/connect", "how", "webhook", "board", "issues").Path)
}

func TestConnectByToken(t *testing.T) {
	t.Parallel()
	s := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	v := s.as(t, trigger.RoleEditor)
	got := v.post(t, "/w/acme/connect", "how", "token", "follow", gh.URL+"/octo/hello", "token", "wrong")
	require.Contains(t, got.Body, "The token is not accepted by GitHub")
	s.Hidden = append(s.Hidden, githubtest.Token)
	got = v.post(t, "/w/acme/connect", "how", "token", "follow", gh.URL+"/octo/hello", "token", githubtest.Token)
	require.Equal(t, "/w/acme/connect/github", got.Path, got.Body)
	require.Contains(t, got.Body, "The token belongs to "+githubtest.Me)
	require.Equal(t, 1, gh.Count("repos/create-webhook"))
	require.Equal(t, "/w/acme/connect/github", v.post(t, "/w/acme/connect/github").Path)
	require.Equal(t, 1, gh.Count("repos/create-webhook"))
}

// The page of an organization's connection says when GitHub can't deliver its webhooks.
func TestConnectWhereNoWebhookArrives(t *testing.T) {
	t.Parallel()
	s := setup(t) // nothing takes webhooks here
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	s.Hidden = append(s.Hidden, githubtest.Token)
	v := s.as(t, trigger.RoleEditor)
	require.Equal(t, "/w/acme/connect/github", v.post(t, "/w/acme/connect", "how", "token", "follow", gh.URL+"/octo", "token", githubtest.Token).Path)
	gh.Wait()
	require.Contains(t, v.post(t, "/w/acme/connect/github").Body, "GitHub could not deliver the latest webhook of octo")
}

var (
	formAction = regexp.MustCompile(`action="([^"]+/settings/apps/new[^"]+)"`)
	manifest   = regexp.MustCompile(`name="manifest" value="([^"]+)"`)
)

// The page leads to GitHub and back, and the App is stored. Nobody can put an App of their own under
// the hook.
func TestConnectByApp(t *testing.T) {
	t.Parallel()
	s := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	v := s.as(t, trigger.RoleEditor)
	got := v.post(t, "/w/acme/connect", "how", "app", "follow", gh.URL+"/octo/hello")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	at := html.UnescapeString(formAction.FindStringSubmatch(got.Body)[1])
	address, _, _ := strings.Cut(at, "?")
	require.Equal(t, gh.URL+"/organizations/octo/settings/apps/new", address)
	require.Contains(t, got.Header.Get("Content-Security-Policy"), "form-action 'self' "+address+";")
	require.Contains(t, v.get(t, "/w/acme/connect").Header.Get("Content-Security-Policy"), "form-action 'self';")

	// GitHub sends the browser back with a code.
	answer, err := http.DefaultTransport.RoundTrip(v.formTo(t, at, "manifest", html.UnescapeString(manifest.FindStringSubmatch(got.Body)[1])))
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	back, err := answer.Location()
	require.NoError(t, err)
	require.Equal(t, "/w/acme/connect/github/app", back.Path)

	stranger := s.as(t, trigger.RoleEditor)
	require.Equal(t, http.StatusBadRequest, stranger.get(t, back.RequestURI()).Status, "this browser made no App")
	wrong := *back
	q := wrong.Query()
	q.Set("state", "x")
	wrong.RawQuery = q.Encode()
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	require.Zero(t, hook.AppID)

	got = v.get(t, back.RequestURI())
	require.Equal(t, "/w/acme/connect/github", got.Path, got.Body)
	require.Contains(t, got.Body, "is not installed for octo")
	hook, err = s.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	require.NotZero(t, hook.AppID)
	require.Equal(t, http.StatusBadRequest, v.get(t, back.RequestURI()).Status, "once")

	v.post(t, "/w/acme/connect", "how", "app", "follow", gh.URL+"/octo/hello")
	require.Equal(t, http.StatusBadRequest, v.get(t, wrong.RequestURI()).Status, "another state")
}

// formTo is a form for another server.
func (v *visitor) formTo(t *testing.T, address string, values ...string) *http.Request {
	t.Helper()
	req := v.form(t, "/", values...)
	u, err := url.Parse(address)
	require.NoError(t, err)
	req.URL, req.Host = u, u.Host
	return req
}

func TestALinkChangesNoWebhooks(t *testing.T) {
	t.Parallel()
	s := setup(t)
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	s.Hidden = append(s.Hidden, githubtest.Token)
	v := s.as(t, trigger.RoleEditor)
	require.Equal(t, "/w/acme/connect/github", v.post(t, "/w/acme/connect", "how", "token", "follow", gh.URL+"/octo", "token", githubtest.Token).Path)
	gh.Wait()
	before := gh.Count("orgs/update-webhook")
	require.Equal(t, 200, v.get(t, "/w/acme/connect/github?setup_action=install").Status)
	require.Equal(t, before, gh.Count("orgs/update-webhook"))
}

// makeApp creates and installs an App through the pages, and returns its manifest and the last page.
func (v *visitor) makeApp(t *testing.T, follow string) (text, last string) {
	t.Helper()
	back := func(request *http.Request) string {
		answer, err := http.DefaultTransport.RoundTrip(request)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		to, err := answer.Location()
		require.NoError(t, err)
		return v.get(t, to.RequestURI()).Body
	}
	page := v.post(t, "/w/acme/connect", "how", "app", "follow", follow, "board", "b", "columns", "Backlog, Ready, In progress, Done").Body
	text = html.UnescapeString(manifest.FindStringSubmatch(page)[1])
	page = back(v.formTo(t, html.UnescapeString(formAction.FindStringSubmatch(page)[1]), "manifest", text))
	return text, back(v.formTo(t, regexp.MustCompile(`href="([^"]+/installations/new)"`).FindStringSubmatch(page)[1]))
}

func TestAnAppOnALaptopFollowsAProject(t *testing.T) {
	t.Parallel()
	s := setup(t)
	gh := githubtest.New(t)
	plan := gh.Project("octo", "Plan", "Todo", "Ready", "Shipped")
	text, page := s.as(t, trigger.RoleEditor).makeApp(t, plan.URL)
	require.NotContains(t, text, "hook_attributes")
	require.NotContains(t, text, "default_events")
	require.Contains(t, page, "triggerd polls GitHub every 5 minutes, because the App has no webhook")
	require.NotContains(t, page, `class="failed"`)
	require.NotContains(t, page, "Add the webhook on GitHub")

	board, err := s.Mem.Boards().Get(t.Context(), "acme", "b")
	require.NoError(t, err)
	require.Equal(t, []tracker.Column{
		{ID: "todo", Name: "Todo"},
		{ID: "ready", Name: "Ready"},
		{ID: "shipped", Name: "Shipped", Terminal: true},
		{ID: "dropped", Name: "Dropped", Terminal: true},
	}, board.Columns)
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.NoError(t, err)
	require.Equal(t, trigger.HookColumns{Open: "todo", Closed: "shipped", NotPlanned: "dropped"}, hook.Columns)
	require.NotEmpty(t, hook.Secret)
}

func TestNoAppIsBegunForAPersonsProject(t *testing.T) {
	t.Parallel()
	s := setup(t)
	got := s.as(t, trigger.RoleEditor).post(t, "/w/acme/connect", "how", "app", "follow", "https://github.com/users/mona/projects/1")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "which GitHub Apps can’t read")
	_, err := s.Mem.Hooks().Get(t.Context(), "acme", "github")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}
