package api

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const serviceToken = "token-Hj29q-of-a-service"

// tried serves a bot that repeats what it was sent, and lets the API launch it.
func (b *bundle) tried(t *testing.T, params launch.HTTPParams) (url string, got chan *http.Request, bodies chan trigger.LaunchBody) {
	t.Helper()
	got, bodies = make(chan *http.Request, 10), make(chan trigger.LaunchBody, 10)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body trigger.LaunchBody
		raw, _ := io.ReadAll(r.Body)
		_ = json.Unmarshal(raw, &body)
		got <- r
		bodies <- body
		w.WriteHeader(http.StatusAccepted)
		_ = json.NewEncoder(w).Encode(map[string]string{"run_id": "run-7", "you said": r.Header.Get("Authorization")})
	}))
	t.Cleanup(s.Close)
	l := launch.New(params)
	t.Cleanup(l.Close)
	b.Launch = l.Launch
	return s.URL, got, bodies
}

// A test launch is signed as any other, and marked. Nothing is stored.
func TestBotTest(t *testing.T) {
	t.Parallel()
	b := setup(t)
	url, got, bodies := b.tried(t, launch.HTTPParams{Networks: launch.Loopback})
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	draft := `{"name":"draft","url":"` + url + `","secret":"whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSwMfKQ"}`
	out := body[BotTest](t, b.post(t, editor, "/v1/tenants/acme/bots/draft/test", draft), http.StatusOK)
	require.True(t, out.Accepted)
	require.Equal(t, []any{http.StatusAccepted, "run-7"}, []any{out.Status, out.RunID})
	require.Contains(t, out.Answer, "run-7")
	require.NotEmpty(t, (<-got).Header.Get(launch.HeaderWebhookSignature))
	launched := <-bodies
	require.Equal(t, launch.TypeTest, launched.Type)
	require.NotEmpty(t, launched.Card.Title)
	_, err := b.Mem.Bots().Get(t.Context(), "acme", "draft")
	require.Error(t, err)

	requireRefused(t, b.post(t, editor, "/v1/tenants/acme/bots/draft/test", `{"name":"draft"}`), http.StatusUnprocessableEntity, "body.url")
	requireRefused(t, b.post(t, editor, "/v1/tenants/acme/bots/other/test", draft), http.StatusUnprocessableEntity, "body.name")
	require.Equal(t, http.StatusNotFound, b.post(t, editor, "/v1/tenants/acme/bots/draft/test", "").Status)
	requireRefused(t, b.post(t, editor, "/v1/tenants/acme/bots/p/test", `{"name":"p","kind":"pull"}`), http.StatusConflict)
}

// Who may edit a bot can't get its token by a test: neither from the answer, nor by another address.
func TestBotTestKeepsTheToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Hidden = append(b.Hidden, serviceToken)
	url, got, _ := b.tried(t, launch.HTTPParams{Networks: launch.Loopback})
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	spec := func(url string) string {
		return `{"name":"service","url":"` + url + `","headers":{"Authorization":"Bearer ${secret}"}`
	}
	require.Equal(t, http.StatusCreated, b.post(t, editor, "/v1/tenants/acme/bots", spec(url)+`,"secret":"`+serviceToken+`"}`).Status)
	out := body[BotTest](t, b.post(t, editor, "/v1/tenants/acme/bots/service/test", ""), http.StatusOK)
	require.True(t, out.Accepted)
	require.Contains(t, out.Answer, "***")
	require.Equal(t, "Bearer "+serviceToken, (<-got).Header.Get("Authorization"))

	requireRefused(t, b.post(t, editor, "/v1/tenants/acme/bots/service/test", spec(url+"/elsewhere")+`}`), http.StatusUnprocessableEntity, "body.secret")
	require.Empty(t, got, "nothing was sent")
	out = body[BotTest](t, b.post(t, editor, "/v1/tenants/acme/bots/service/test", spec(url)+`}`), http.StatusOK)
	require.True(t, out.Accepted, "the same address")
}

func TestBotTestStaysInTheAllowedNetworks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	url, got, _ := b.tried(t, launch.HTTPParams{})
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	out := body[BotTest](t, b.post(t, editor, "/v1/tenants/acme/bots/draft/test", `{"name":"draft","url":"`+url+`"}`), http.StatusOK)
	require.False(t, out.Accepted)
	require.Contains(t, out.Error, "--bot-networks")
	require.Empty(t, got)
}
