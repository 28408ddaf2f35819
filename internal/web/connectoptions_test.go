package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *site) storedHook(t *testing.T, name string) *trigger.Hook {
	t.Helper()
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", name)
	require.NoError(t, err)
	return hook
}

func TestConnectionOptionsStoreWhatTheyShow(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.do(t, s.token(t, trigger.RoleEditor), "POST", "/hooks", `{"name":"git","provider":"gitea","server":"https://git.example.com","token":"t0ken",
		"board":"issues","columns":{"open":"todo","closed":"done"},"repositories":["octo/a","octo/b"],"commands":false,
		"status_labels":"status","bot_accounts":["ci"],"writes":{"labels":"off"}}`, nil)
	const path = "/w/acme/connect/git/options"
	v := s.as(t, trigger.RoleEditor)
	was := s.storedHook(t, "git")

	stale := v.get(t, path)
	require.Contains(t, v.submit(t, stale, "etag").Body, "Saved the options.")
	require.Equal(t, was.HookSpec, s.storedHook(t, "git").HookSpec)

	page := v.submit(t, v.get(t, path), "etag", "repositories", "octo/a, not//valid", "commands", "on", "blockers", "", "bot_accounts", "", "writes.labels", "on", "writes.moves", "")
	require.Equal(t, http.StatusUnprocessableEntity, page.Status)
	require.Contains(t, page.Body, `id="wrong-repositories"`)
	require.Equal(t, was.HookSpec, s.storedHook(t, "git").HookSpec)
	v.submit(t, page, "etag", "repositories", "octo/a", "review_bots", "critic", "ignore_checks", "size (web, min), cov/*",
		"attribution", "", "writes.close_pull_requests", "on")
	want := was.HookSpec
	want.ReviewBots = []string{"critic"}
	want.IgnoreChecks = []string{"size (web, min)", "cov/*"}
	want.Repositories = []string{"octo/a"}
	want.Commands = new(true)
	want.Blockers = nil
	want.BotAccounts = nil
	want.Writes = trigger.HookWrites{Moves: trigger.Off, ClosePullRequests: trigger.On}
	want.Attribution = new(false)
	now := s.storedHook(t, "git")
	require.Equal(t, want, now.HookSpec)
	require.Equal(t, was.Secret, now.Secret)
	require.Equal(t, *was.TokenField(), *now.TokenField())

	page = v.submit(t, stale, "etag")
	page.shows(t, "Saved the options. Changes made in the meantime were kept")
	require.Equal(t, want, s.storedHook(t, "git").HookSpec)
	page = v.submit(t, stale, "etag", "repositories", "octo/b")
	page.shows(t, "What becomes cards Theirs octo/a Yours octo/b")
	require.Equal(t, want, s.storedHook(t, "git").HookSpec)
	want.Repositories = []string{"octo/b"}
	viewer := s.as(t, trigger.RoleViewer)
	require.Equal(t, http.StatusForbidden, viewer.submit(t, page, "etag", "commands", "").Status)
	require.Contains(t, v.submit(t, page, "etag", "token", "t0ken").Body, "Saved the options.")
	require.Equal(t, want, s.storedHook(t, "git").HookSpec)
}

func TestCustomEventsFromCreationToDisconnecting(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	page := v.submit(t, v.get(t, "/w/acme/new-webhook?kind=failed"), "auth", "name", "CI builds")
	require.Contains(t, page.Body, `id="wrong-event.kind"`)
	require.Equal(t, http.StatusForbidden, viewer.submit(t, page, "auth", "event.kind", "ci.failed").Status)
	page = v.submit(t, page, "auth", "event.kind", "ci.failed")
	require.Contains(t, page.Body, s.URL+"/v1/tenants/acme/hooks/ci-builds<")
	secret := shownSecret.FindStringSubmatch(page.Body)
	require.NotNil(t, secret)
	s.Hidden = append(s.Hidden, secret[1])
	const path = "/w/acme/connect/ci-builds"
	require.Contains(t, v.get(t, path).Body, "curl")
	require.Regexp(t, `Custom events: .*ci-builds</a>\.`, v.get(t, "/w/acme/connect").Body)

	want := s.storedHook(t, "ci-builds").HookSpec
	want.Event.When = "data.a == 1 &&\n  data.b == \"<b>\""
	v.submit(t, v.get(t, path+"/options"), "etag", "event.when", "data.a == 1 &&\r\n  data.b == \"<b>\"")
	v.submit(t, v.get(t, path+"/options"), "etag")
	require.Equal(t, want, s.storedHook(t, "ci-builds").HookSpec)

	require.NotContains(t, viewer.get(t, path).Body, "Disconnect")
	require.Equal(t, http.StatusForbidden, viewer.post(t, path+"/disconnect").Status)
	require.Contains(t, v.get(t, path+"/disconnect").Body, "Its address stops accepting requests")
	s.storedHook(t, "ci-builds")
	require.Contains(t, v.post(t, path+"/disconnect").Body, "was deleted")
	_, err := s.Mem.Hooks().Get(t.Context(), "acme", "ci-builds")
	require.ErrorIs(t, err, tracker.ErrNotFound)
}

func TestConnectionOptionsNeedTheTokenForAnotherRepository(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.do(t, s.token(t, trigger.RoleEditor), "POST", "/hooks", `{"name":"git","provider":"gitea","server":"https://git.example.com","token":"t0ken",
		"board":"issues","columns":{"open":"todo","closed":"done"},"repositories":["acme/app"]}`, nil)
	v := s.as(t, trigger.RoleEditor)
	page := v.get(t, "/w/acme/connect/git/options")
	for _, repositories := range []string{"acme/app, dev/diary", ""} {
		page = v.submit(t, page, "etag", "repositories", repositories)
		require.Equal(t, http.StatusUnprocessableEntity, page.Status)
		require.Contains(t, page.Body, `id="wrong-token"`)
		require.Equal(t, []string{"acme/app"}, s.storedHook(t, "git").Repositories)
	}
	v.submit(t, page, "etag", "repositories", "acme/app, dev/diary", "token", "t0ken")
	require.Equal(t, []string{"acme/app", "dev/diary"}, s.storedHook(t, "git").Repositories)
	require.True(t, s.storedHook(t, "git").HasToken())
}
