package web

import (
	"context"
	"html"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// customerSite has failed launches of an editor's trigger sync and a members' trigger mine, and of ask, which launches
// the editor's bot. The card work-1 has a key. What members must not see contains "private-".
func customerSite(t *testing.T) *site {
	t.Helper()
	s := setup(t)
	s.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, &trigger.LaunchError{Message: "rejected by " + r.Bot.URL, Status: http.StatusForbidden, Permanent: true, Definite: true}
	}
	s.run(t)
	editorToken := s.token(t, trigger.RoleEditor)
	memberToken := s.token(t, trigger.RoleMember)
	for _, c := range []struct{ token, list, body string }{
		{editorToken, "boards", `{"name":"work","columns":[{"id":"todo"},{"id":"done","terminal":true}]}`},
		{editorToken, "bots", `{"name":"shared","url":"https://private-host.example","for_members":true}`},
		{editorToken, "bots", `{"name":"agent","kind":"pull"}`},
		{editorToken, "subscriptions", `{"name":"sync","on":{"board":"work","to":"todo"},"bot":"shared","args":{"a":"private-arg"}}`},
		{memberToken, "bots", `{"name":"own","url":"https://customer.example"}`},
		{memberToken, "subscriptions", `{"name":"mine","on":{"board":"work","to":"todo"},"bot":"own"}`},
		{memberToken, "subscriptions", `{"name":"ask","on":{"board":"work","to":"todo"},"bot":"shared"}`},
		{memberToken, "subscriptions", `{"name":"stale","on":{"board":"work"},"idle":"3d","do":{"move":"done"}}`},
		{editorToken, "card-changes", `{"key":"T-1","version":1,"actor":"u1","create":{"board":"work","column":"todo","title":"Keyed"}}`},
		{memberToken, "cards", `{"board":"work","column":"done","title":"Local"}`},
	} {
		got := s.Send(t, c.token, http.MethodPost, "/v1/tenants/acme/"+c.list, "", c.body)
		require.Less(t, got.Status, 300, got.Body)
	}
	wait.Until(t, "three failures", func() bool {
		return strings.Count(s.Get(t, editorToken, "/v1/tenants/acme/effects").Body, `"state":"failed"`) == 3
	})
	return s
}

// signedInRoutes returns the paths of a tenant's routes, from the source files.
func signedInRoutes(t *testing.T) (paths []string) {
	t.Helper()
	route := regexp.MustCompile(`(?:get|act|form|preview|HandleFunc)\("(?:GET |POST )?/w/\{tenant\}([^"]*)"`)
	names, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, name := range names {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, found := range route.FindAllStringSubmatch(string(text), -1) {
			paths = append(paths, found[1])
		}
	}
	return paths
}

func TestT13_TheRoleMatrixOfPages(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	customer := s.as(t, trigger.RoleMember)
	admin := s.token(t, trigger.RoleAdmin)
	stored := func() (all []string) {
		for _, path := range []string{"export", "pauses", "cards", "effects?state=failed&subscription=sync"} {
			all = append(all, s.Get(t, admin, "/v1/tenants/acme/"+path).Body)
		}
		return all
	}
	row := regexp.MustCompile(`\d+,sync`).FindString(customer.get(t, "/w/acme/runs").Body)
	require.NotEmpty(t, row)
	before := stored()
	routes := signedInRoutes(t)
	assert.Subset(t, routes, memberPages)
	forEditors := regexp.MustCompile(`^/(connect|trackers|new-|settings|members|overview|pause|resume|start|workflow|name|policies|boards/.*/(columns|delete))`)
	fill := strings.NewReplacer("bots/{name}", "bots/shared", "{name}", "sync", "{board}", "work", "{card}", "work-1", "{effect}", row,
		"{hook}", "hook-1", "{provider}", "gitea", "{change}", "disable", "{action}", "discard")
	for _, route := range routes {
		assert.Equal(t, !forEditors.MatchString(route), forMembers("GET /w/{tenant}"+route), route)
		if route == "/stream" {
			continue
		}
		path := "/w/acme" + fill.Replace(route)
		for _, got := range []seen{customer.get(t, path), customer.post(t, path, "column", "done", "add", "x", "body", "x")} {
			assert.NotContains(t, got.Body, "private-", route)
			assert.Less(t, got.Status, http.StatusInternalServerError, route)
			if forEditors.MatchString(route) {
				assert.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, got.Status, route)
			}
		}
	}
	for _, path := range []string{"/workspaces", "/start", "/sign-in/name"} {
		assert.Equal(t, http.StatusForbidden, customer.get(t, path).Status, path)
	}
	assert.Equal(t, before, stored())
}

// A member follows every link.
func TestT13_PagesOfferOnlyWhatAMemberCanUse(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	assert.Contains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/attention").Body, "private-host")
	customer := s.as(t, trigger.RoleMember)
	target := regexp.MustCompile(` (href|action|formaction)="(/w/[^"#]*)`)
	changesOthers := regexp.MustCompile(`/triggers/sync/|,sync/|/bots/(shared|agent|implementer)/|/cards/(work-1|` + tracker.KeyedCardID("T-1") + `)/`)
	pages := []string{"/w/acme/triggers"}
	for i := 0; i < len(pages); i++ {
		got := customer.get(t, pages[i])
		assert.Equal(t, http.StatusOK, got.Status, pages[i])
		assert.NotContains(t, got.Body, "private-", pages[i])
		for _, found := range target.FindAllStringSubmatch(got.Body, -1) {
			path, _, _ := strings.Cut(html.UnescapeString(found[2]), "?")
			assert.NotRegexp(t, changesOthers, path, "on %s", pages[i])
			_, pattern := s.pages.mux.Handler(customer.form(t, path))
			assert.True(t, pattern == "/" || forMembers(pattern), "%s on %s", path, pages[i])
			if found[1] == "href" && !slices.Contains(pages, path) {
				pages = append(pages, path)
			}
		}
	}
	assert.Subset(t, pages, []string{"/w/acme/bots/own/edit", "/w/acme/triggers/stale/undo", "/w/acme/triggers/sync", "/w/acme/boards/work/new-card"})
	form := customer.get(t, "/w/acme/triggers/new").Body + customer.get(t, "/w/acme/bots/new").Body
	assert.Contains(t, form, `value="shared"`)
	assert.Empty(t, regexp.MustCompile(`value="(implementer|agent|custom|feed|problem|failed|pull|github)"|name="for_members"`).FindAllString(form, -1))
}

func TestT13_AMemberSharesNoCachedProblems(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.pages.problems.Put("acme", []trigger.ProblemReport{{ID: "private"}}, time.Now().Add(time.Hour), 1)
	assert.Contains(t, s.as(t, trigger.RoleMember).get(t, "/w/acme/attention/count").Body, `"count":""`)
	assert.Contains(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/attention/count").Body, `"count":"1"`)
}

func TestAnEditorInvitesAndRevokesAMember(t *testing.T) {
	t.Parallel()
	s := setup(t)
	assert.Equal(t, http.StatusForbidden, s.as(t, trigger.RoleViewer).get(t, "/w/acme/members").Status)
	host := s.as(t, trigger.RoleEditor)
	invited := host.post(t, "/w/acme/members", "person", "ada", "session_ttl", "1h").Body
	assert.Contains(t, invited, "can change any card")
	customer := s.visit(t)
	got := customer.post(t, "/sign-in/invitation", "code", regexp.MustCompile(`trg_[\w-]+`).FindString(invited))
	assert.Equal(t, "/w/acme/triggers", got.Path)
	assert.NotContains(t, got.Body, api.TokenPrefix)
	assert.Equal(t, "/w/acme/members", host.post(t, "/w/acme/settings/revoke-person", "person", "ada").Path)
	assert.Equal(t, "/sign-in", customer.get(t, "/w/acme/triggers").Path)
}

func TestRevokingAMemberNamesWhatKeepsRunning(t *testing.T) {
	t.Parallel()
	s := customerSite(t)
	host := s.as(t, trigger.RoleEditor)
	link := regexp.MustCompile(`revoke-person\?person=([^"]+)`).FindStringSubmatch(host.get(t, "/w/acme/members").Body)
	require.NotNil(t, link, "a member with one token is revoked as a person")
	got := host.post(t, "/w/acme/settings/revoke-person", "person", link[1]).Body
	assert.Contains(t, got, `href="/w/acme/bots/own"`)
	assert.Contains(t, got, `href="/w/acme/triggers/mine"`)
	assert.NotContains(t, got, `href="/w/acme/triggers/sync"`)
}
