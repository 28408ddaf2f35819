package web

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBots(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	viewer, path := s.as(t, trigger.RoleViewer), "/w/acme/bots/"+servertest.BotID
	got := viewer.get(t, "/w/acme/bots")
	require.Contains(t, got.Body, "<b>"+servertest.BotID+"</b>")
	require.NotContains(t, got.Body, "New bot")
	got = viewer.get(t, path)
	require.Contains(t, got.Body, "HTTP endpoint")
	require.Contains(t, got.Body, "is created", "the trigger as a sentence")
	require.NotContains(t, got.Body, `method="post" action="/w/`)

	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.post(t, path+"/pause", "note", "it moves").Body, ": it moves")
	got = v.post(t, path+"/resume")
	require.Contains(t, got.Body, "was resumed")
	require.NotContains(t, got.Body, "it moves")
	require.Contains(t, v.post(t, path+"/test").Body, "Accepted after")
	require.Contains(t, servertest.Recv(t, s.Launched).Body, `"type":"test"`)
	req := v.form(t, path+"/delete")
	req.Header.Set("Referer", s.URL+path)
	got = v.do(t, req)
	require.Contains(t, got.Body, "triggers launch the bot")
	_, err := s.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
}

// A list that the API gives in several pages is complete in a menu.
func TestManyLargeBots(t *testing.T) {
	t.Parallel()
	s := setup(t)
	for i := range 20 {
		require.NoError(t, s.Mem.Bots().Save(t.Context(), &trigger.Bot{
			TenantID: "acme", ID: fmt.Sprintf("large-%02d", i), Revision: 1,
			BotSpec: trigger.BotSpec{URL: "http://127.0.0.1:1", Headers: map[string]string{"X-Large": strings.Repeat("x", 60_000)}},
		}))
	}
	require.Contains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/triggers/new").Body, `value="large-19"`)
}

func TestNewBot(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/bots/new").Body, "GitHub workflow")
	got := v.post(t, "/w/acme/bots/new", "kind", "http", "name", "fresh", "url", "ftp://x", "headers", "X-Team: blue")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, `id="wrong-url"`)
	require.Contains(t, got.Body, `value="ftp://x"`)
	require.Contains(t, got.Body, "X-Team: blue</textarea>")
	got = v.post(t, "/w/acme/bots/new", "kind", "http", "name", "fresh", "url", "http://127.0.0.1:1", "headers", "X-Team")
	require.Contains(t, got.Body, `id="wrong-headers"`)

	got = v.post(t, "/w/acme/bots/new", "kind", "http", "name", "fresh", "url", "http://127.0.0.1:1", "do", "test", "safe", "on")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	require.Contains(t, got.Body, "Accepted after")
	require.Contains(t, got.Body, `value="fresh"`, "what was typed stays")
	_, err := s.Mem.Bots().Get(t.Context(), "acme", "fresh")
	require.Error(t, err)

	got = v.post(t, "/w/acme/bots/new", "kind", "http", "name", "fresh", "url", "http://127.0.0.1:1", "headers", "X-Team: blue", "safe", "on", "reports", "on", "max_running", "3")
	require.Equal(t, http.StatusOK, got.Status, got.Body)
	secret := shownSecret.FindStringSubmatch(got.Body)
	require.NotNil(t, secret, got.Body)
	require.NotContains(t, v.get(t, "/w/acme/bots/fresh").Body, secret[1])
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", "fresh")
	require.NoError(t, err)
	require.Equal(t, trigger.BotSpec{URL: "http://127.0.0.1:1", Headers: map[string]string{"X-Team": "blue"}, Reports: true, RunningMax: 3}, bot.BotSpec)

	require.Equal(t, "/w/acme/bots/worker", v.post(t, "/w/acme/bots/new", "kind", "pull", "name", "worker", "url", "", "safe", "on").Path)
	require.Contains(t, v.get(t, "/w/acme/bots/worker").Body, "triggerd bots run --bot worker")
	got = v.post(t, "/w/acme/bots/new", "kind", "github", "name", "flow", "github.repository", "octo/hello", "github.ref", "main", "github.workflow", "go.yml", "secret", "github_pat_s3cret")
	require.Equal(t, "/w/acme/bots/flow", got.Path)
}

// An edit leaves what the form does not have.
func TestEditBot(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	bot, err := s.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
	bot.Body, bot.Answer, bot.Revision = `{"task":"x"}`, trigger.BotAnswer{RunID: "answer.id"}, bot.Revision+1
	require.NoError(t, s.Mem.Bots().Save(t.Context(), bot))
	path := "/w/acme/bots/" + servertest.BotID
	form := v.get(t, path+"/edit").Body
	require.Contains(t, form, `name="url" value="http://127.0.0.1:1/launch"`)
	etag := html.UnescapeString(regexp.MustCompile(`name="etag" value="([^"]+)"`).FindStringSubmatch(form)[1])
	got := v.post(t, path+"/edit", "etag", etag, "kind", "http", "url", "http://127.0.0.1:1/launch", "safe", "on", "retry_for", "2d")
	require.Equal(t, path, got.Path, got.Body)
	got = v.post(t, path+"/edit", "etag", etag, "kind", "http", "url", "http://127.0.0.1:1/other", "safe", "on")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status, "it was changed since the form was shown")
	require.Contains(t, got.Body, "changed it")
	require.NotContains(t, got.Body, "is saved")
	next, err := s.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
	require.NoError(t, err)
	require.Equal(t, "2d", next.RetryFor)
	require.Equal(t, []any{bot.Body, bot.Answer, bot.Secret}, []any{next.Body, next.Answer, next.Secret})
	require.Contains(t, v.post(t, path+"/edit", "kind", "http", "url", "http://127.0.0.1:1/launch", "retry_for", "soon", "etag", "*").Body, `id="wrong-retry_for"`)

	got = v.post(t, path+"/secret")
	secret := shownSecret.FindStringSubmatch(got.Body)
	require.NotNil(t, secret, got.Body)
	require.Contains(t, got.Body, "two secrets sign")
	require.NotContains(t, v.post(t, path+"/secret", "do", "finish").Body, secret[1])
	require.Contains(t, v.post(t, path+"/secret", "secret", "short").Body, "The secret ")
}
