package postgresapp

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/testpg"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// link returns a person's link, once a replica has stored its address.
func (w *world) link(team testpg.Team, person string) string {
	w.t.Helper()
	wait.Until(w.t, "the public address", func() bool {
		return testpg.Value[bool](w.app, "select exists (select from triggerd.reader where public_url is not null)")
	})
	return testpg.Value[string](w.app, "select triggerd.link($1, $2, name => 'Acme')", team.ID, person)
}

// visitor is a browser.
type visitor struct {
	w      *world
	client *http.Client
}

// shownPage is what a browser shows after all redirects.
type shownPage struct {
	status     int
	path, text string
}

func (w *world) newVisitor(at *replica) *visitor {
	jar, _ := cookiejar.New(nil) // which never fails
	return &visitor{w: w, client: &http.Client{Transport: at.client.Transport, Jar: jar}}
}

//nolint:testifylint // other goroutines than the test's call it, so it must not stop the test
func (v *visitor) send(method, address string, header http.Header, body string) shownPage {
	request, err := http.NewRequestWithContext(v.w.t.Context(), method, address, strings.NewReader(body))
	if !assert.NoError(v.w.t, err) {
		return shownPage{}
	}
	request.Header = header
	response, err := v.client.Do(request)
	if !assert.NoError(v.w.t, err) {
		return shownPage{}
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	assert.NoError(v.w.t, err)
	return shownPage{status: response.StatusCode, path: response.Request.URL.Path, text: string(text)}
}

func (v *visitor) get(path string) shownPage {
	return v.send(http.MethodGet, publicURL+path, http.Header{}, "")
}

// open follows a link, and submits its form as the page's script does.
func (v *visitor) open(link string) shownPage {
	page := v.send(http.MethodGet, link, http.Header{}, "")
	if page.status != http.StatusOK {
		return page
	}
	assert.Contains(v.w.t, page.text, "enter.")
	path, form, _ := strings.Cut(link, "?")
	return v.send(http.MethodPost, path, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, form)
}

func (w *world) signIn(link string) *visitor {
	w.t.Helper()
	v := w.newVisitor(w.replica)
	page := v.open(link)
	require.Equal(w.t, http.StatusOK, page.status, page.text)
	return v
}

// token returns that of the visitor's session, or "".
func (v *visitor) token() string {
	for _, cookie := range v.client.Jar.Cookies(&url.URL{Scheme: "http", Host: "triggerd.example"}) {
		if strings.HasPrefix(cookie.Value, api.TokenPrefix) {
			return cookie.Value
		}
	}
	return ""
}

func (v *visitor) request(line, body string) shownPage {
	method, path, _ := strings.Cut(line, " ")
	return v.send(method, publicURL+path, http.Header{"Authorization": {"Bearer " + v.token()}}, body)
}

func (v *visitor) call(line, body string) string {
	v.w.t.Helper()
	response := v.request(line, body)
	require.Less(v.w.t, response.status, http.StatusMultipleChoices, response.text)
	return response.text
}

func (w *world) tenant(id string) *trigger.Tenant {
	w.t.Helper()
	tenant, err := w.store.Tenants().Get(w.t.Context(), "", id)
	if err != nil {
		require.ErrorIs(w.t, err, tracker.ErrNotFound)
	}
	return tenant
}

func TestT13_ALinkCreatesItsTenantOnceAndOpensNoOther(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.useHandler()
		replicas := []*replica{w.start("one"), w.start("two")}
		other := w.imported(1)
		team := testpg.NewTeam(w.app, 3)
		visitors := make([]*visitor, len(replicas))
		var clicks sync.WaitGroup
		for i, link := range []string{w.link(team, team.People[0]), w.link(team, team.People[1])} {
			visitors[i] = w.newVisitor(replicas[i])
			clicks.Go(func() { assert.Equal(t, http.StatusOK, visitors[i].open(link).status) })
		}
		clicks.Wait()
		w.awaitReader(team)

		require.Equal(t, "Acme", w.tenant(team.ID).Name)
		require.Equal(t, 1, strings.Count(w.call("GET /v1/tenants/"+team.ID+"/subscriptions", ""), `"feed":true`))
		require.Equal(t, team.Todo, w.card(team, team.Cards[2]).ColumnID)
		v := visitors[1]
		require.Equal(t, "/w/"+team.ID+"/triggers", v.get("/w/"+team.ID+"/welcome").path)
		require.Contains(t, v.get("/w/"+team.ID+"/triggers/new").text, "Take a note")
		var me api.Token
		require.NoError(t, json.Unmarshal([]byte(v.call("GET /v1/me", "")), &me))
		require.Equal(t, []string{team.People[1], "member", team.ID}, []string{me.Name, string(me.Role), me.Tenant})
		require.Equal(t, http.StatusNotFound, v.request("GET /v1/tenants/"+other.ID+"/boards", "").status)
		require.Equal(t, http.StatusNotFound, v.get("/w/"+other.ID+"/welcome").status)
		require.Equal(t, http.StatusUnprocessableEntity, v.request("POST /v1/tenants/"+team.ID+"/bots", `{"name": "mine", "handler": true}`).status)
	})
}

func TestT13_OnlyAFreshLinkSignsSomebodyIn(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := w.imported(1)
		used := w.link(team, team.People[0])
		member := w.signIn(used)
		expired := w.link(team, team.People[0])
		w.app.Do("update triggerd.links set until = until - interval '5 minutes'")
		w.app.Do("begin")
		rolledBack := w.link(team, team.People[0])
		w.app.Do("rollback")
		opened := w.link(team, team.People[0])
		require.Equal(t, http.StatusOK, w.newVisitor(w.replica).send(http.MethodGet, opened, http.Header{}, "").status)
		rejects := func(name, link string) {
			v := w.newVisitor(w.replica)
			require.Equal(t, http.StatusGone, v.open(link).status, name)
			require.Empty(t, v.token(), name)
		}
		rejects("used", used)
		rejects("expired", expired)
		rejects("rolled back", rolledBack)
		rejects("made up", used[:len(used)-8]+"00000000")
		time.Sleep(5 * time.Minute)
		rejects("opened, and expired since", opened)

		member.call("GET /v1/me", "")
		w.Stop() // an hour of polls would only cost time
		time.Sleep(55 * time.Minute)
		member.client.Transport = w.start("later").client.Transport
		require.Equal(t, http.StatusUnauthorized, member.request("GET /v1/me", "").status)
		require.NotContains(t, w.logs.String(), "link_")
	})
}

func TestT13_ALinkThatReplicasOpenAtOnceGivesOneSession(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := w.imported(1)
		link := w.link(team, team.People[0])
		w.app.Do("create table saved as table triggerd.links")
		w.signIn(link)
		w.app.Do("insert into triggerd.links table saved") // as a replica sees it that has read the link just before
		require.Equal(t, http.StatusGone, w.newVisitor(w.start("two")).open(link).status)
	})
}

func TestT13_ALinkNeedsAllBoardsBesideAPrivateBoard(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := testpg.NewTeam(w.app, 1)
		stranger := w.newVisitor(w.replica)
		require.Equal(t, http.StatusForbidden, stranger.open(w.link(team, "stranger")).status)
		require.Equal(t, http.StatusForbidden, stranger.request("GET /v1/tenants/"+team.ID+"/boards", "").status)
		w.signIn(testpg.Value[string](w.app, "select triggerd.link($1, 'owner', all_boards => true)", team.ID)).call("GET /v1/tenants/"+team.ID+"/boards", "")
	})
}

func TestT13_ALinkAndADeletionReachNoTenantOfTheOperator(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := testpg.NewTeam(w.app, 1)
		w.call("POST /v1/tenants", fmt.Sprintf(`{"id": %q, "name": "Staff"}`, team.ID))
		v := w.newVisitor(w.replica)
		page := v.open(w.link(team, team.People[0]))
		require.Equal(t, http.StatusConflict, page.status)
		require.Contains(t, page.text, "feed it")
		require.Empty(t, v.token())

		w.app.Do("select triggerd.forget($1, and_delete => true)", team.ID)
		wait.Until(t, "the request", func() bool { return testpg.Value[int](w.app, "select count(*) from triggerd.requests") == 0 })
		require.Equal(t, "Staff", w.tenant(team.ID).Name)
		require.Zero(t, w.tenant(team.ID).DeletingAt)
	})
}

func TestTheFirstPageWaitsForTheBoards(t *testing.T) {
	withHandler(t, func(t *testing.T, w *world, _ *appHandler) {
		team := testpg.NewTeam(w.app, 1)
		w.postgres.holds.Store(true)
		v := w.newVisitor(w.replica)
		page := v.open(w.link(team, team.People[0]))
		require.Contains(t, page.text, "Waiting for your boards")
		w.postgres.holds.Store(false)
		require.Equal(t, "/w/"+team.ID+"/triggers", v.get(page.path).path)

		w.awaitReader(team)
		time.Sleep(2 * settles)
		version := w.card(team, team.Cards[0]).Version
		w.signIn(w.link(team, team.People[0]))
		w.awaitReader(team)
		require.Equal(t, version, w.card(team, team.Cards[0]).Version, "a later link has imported the tenant again")
	})
}
