package web

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const northwindOfAcme = "https://app.example/acme/automations"

// forNorthwind names the application of a site.
func forNorthwind(s *site) *site {
	s.pages.Application = &Application{Name: "Northwind", URL: "https://app.example/${tenant}/automations"}
	return s
}

// memberLink returns the code of the link with which the application signs a person in.
func (s *site) memberLink(t *testing.T, person string) string {
	t.Helper()
	body, err := json.Marshal(api.NewTokenBody{Name: person, Role: string(trigger.RoleMember), Tenant: "acme", Invitation: true, SessionTTL: "1h"})
	require.NoError(t, err)
	got := s.Send(t, s.token(t, trigger.RoleAdmin), http.MethodPost, "/v1/tokens", "", string(body))
	require.Equal(t, http.StatusCreated, got.Status, got.Body)
	var made api.MadeToken
	require.NoError(t, json.Unmarshal([]byte(got.Body), &made))
	return made.Text
}

// enter follows the application's link, and sends its form as the page's script does.
func (v *visitor) enter(t *testing.T, person string) seen {
	t.Helper()
	got := v.post(t, "/sign-in/invitation", "code", v.s.memberLink(t, person))
	require.Equal(t, "/w/acme/triggers", got.Path, got.Body)
	return got
}

// loseSession makes the browser's token invalid, as its expiry does.
func (v *visitor) loseSession(t *testing.T) {
	t.Helper()
	server, err := url.Parse(v.s.URL)
	require.NoError(t, err)
	for _, cookie := range v.http.Jar.Cookies(server) {
		if cookie.Name == v.s.pages.sessionCookie() {
			require.NoError(t, api.SessionEnd(t.Context(), v.s.Store, cookie.Value))
		}
	}
}

func TestApplication_IsValidated(t *testing.T) {
	t.Parallel()
	for a, field := range map[Application]string{
		{"Northwind", "https://app.example/${tenant}/automations"}: "",
		{"Northwind", "http://${tenant}.app.example:3000"}:         "",
		{" ", "https://app.example"}:                               "name",
		{"North\nwind", "https://app.example"}:                     "name",
		{strings.Repeat("n", 61), "https://app.example"}:           "name",
		{"Northwind", "javascript:alert(1)"}:                       "url",
		{"Northwind", "app.example/automations"}:                   "url",
		{"Northwind", "https://app.example/${key}"}:                "url",
		{"Northwind", "https://user:secret@app.example"}:           "url",
	} {
		err := a.Validate()
		if field == "" {
			require.NoError(t, err, a)
			continue
		}
		var bad *tracker.FieldError
		require.ErrorAs(t, err, &bad, a)
		assert.Equal(t, field, bad.Field, a)
	}
}

func TestApplication_AVisitorsTextNeverChoosesTheHost(t *testing.T) {
	t.Parallel()
	byPath := &Application{URL: "https://app.example/${tenant}/automations"}
	byHost := &Application{URL: "https://${tenant}.app.example/automations"}
	assert.Equal(t, "https://acme.app.example/automations", byHost.address("acme"))
	for _, tenant := range []string{"", "other.example/", "a@other.example#", "../admin"} {
		assert.Equal(t, "https://app.example/", byPath.address(tenant))
		assert.Empty(t, byHost.address(tenant))
	}
}

func TestApplication_NamesTheProductForMembersOnly(t *testing.T) {
	t.Parallel()
	s := forNorthwind(setup(t))
	first := s.visit(t).enter(t, "u1").Body
	assert.Contains(t, first, "Triggers · Northwind</title>")
	assert.Contains(t, first, `href="`+northwindOfAcme+`" aria-label="Back to Northwind"`)

	operator := s.as(t, trigger.RoleEditor).get(t, "/w/acme/triggers").Body
	assert.Contains(t, operator, "Triggers · triggerd</title>")
	assert.NotContains(t, operator, "Northwind")

	s.pages.Application.Name = `<b>North</b>`
	assert.NotContains(t, s.visit(t).enter(t, "u1").Body, "<b>North")
}

func TestApplication_TheSignInPageLeadsThereFirst(t *testing.T) {
	t.Parallel()
	s := forNorthwind(setup(t))
	stranger := s.visit(t)
	got := stranger.get(t, "/w/acme/triggers")
	link := strings.Index(got.Body, `href="`+northwindOfAcme+`"`)
	assert.Positive(t, link)
	assert.Less(t, link, strings.Index(got.Body, `name="token"`))
	assert.NotContains(t, got.Body, "triggerd")
	assert.Empty(t, got.Header.Get("Refresh"), "the visitor may be an operator")
	assert.Contains(t, stranger.post(t, "/sign-in", "token", s.token(t, trigger.RoleEditor)).Path, "/w/acme")
}

func TestApplication_AMembersEndedSessionLeadsThere(t *testing.T) {
	t.Parallel()
	s := forNorthwind(setup(t))
	require.Equal(t, http.StatusCreated, s.Send(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/v1/tenants/acme/boards", "", `{"name":"work","columns":[{"id":"todo"}]}`).Status)
	browser := s.visit(t)
	browser.enter(t, "u1")
	browser.loseSession(t)

	const newCard = "/w/acme/boards/work/new-card"
	kept := browser.post(t, newCard, "title", "My draft", "column", "todo")
	assert.Equal(t, http.StatusUnauthorized, kept.Status)
	assert.Contains(t, kept.Body, `name="title" value="My draft"`)
	assert.Contains(t, kept.Body, `href="`+northwindOfAcme+`"`)
	assert.NotContains(t, kept.Body, "oken")
	assert.Equal(t, "0; url="+northwindOfAcme, browser.get(t, "/w/acme/triggers").Header.Get("Refresh"))

	browser.enter(t, "u1")
	browser.post(t, keptPath+"?to="+url.QueryEscape(newCard), "title", "My draft", "column", "todo")
	assert.Contains(t, browser.get(t, "/w/acme/boards/work").Body, "My draft")

	browser.post(t, "/sign-in", "token", s.token(t, trigger.RoleEditor))
	browser.post(t, "/sign-out")
	assert.Empty(t, browser.get(t, "/w/acme/triggers").Header.Get("Refresh"), "an operator's session has ended")
}

func TestApplication_ItsLinkSignsInWithoutAClick(t *testing.T) {
	t.Parallel()
	s := setup(t)
	browser := s.visit(t)
	opensByItself := func(person string) bool {
		got := browser.get(t, api.InvitationPath+s.memberLink(t, person))
		require.Equal(t, http.StatusOK, got.Status)
		return strings.Contains(got.Body, "/enter.js")
	}
	assert.False(t, opensByItself("u1"), "no application is named")
	forNorthwind(s)
	assert.True(t, opensByItself("u1"))

	code := s.memberLink(t, "u1")
	s.visit(t).get(t, api.InvitationPath+code)
	assert.Equal(t, "/w/acme/triggers", browser.post(t, "/sign-in/invitation", "code", code).Path, "a GET has not used the link")
	again := browser.get(t, api.InvitationPath+code)
	assert.Equal(t, http.StatusGone, again.Status)
	assert.Contains(t, again.Body, `href="`+northwindOfAcme+`"`)

	assert.True(t, opensByItself("u1"), "the session is the same person's")
	assert.False(t, opensByItself("u2"), "the session is another person's")
	browser.loseSession(t)
	assert.True(t, opensByItself("u2"), "that session has ended")
}
