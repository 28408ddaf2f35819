package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const rejectedField = `{"message":"Validation Failed","errors":[{"field":"headline"}]}`

// rejectedLaunch is a launch that has failed at a service which accepts only the path /ready.
type rejectedLaunch struct {
	*bundle
	editor, service, path string
}

func newRejectedLaunch(t *testing.T, botFields string) *rejectedLaunch {
	t.Helper()
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ready" {
			fmt.Fprint(w, "welcome")
			return
		}
		w.WriteHeader(http.StatusUnprocessableEntity)
		fmt.Fprint(w, rejectedField)
	}))
	t.Cleanup(service.Close)
	sender := launch.New(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(sender.Close)
	l := &rejectedLaunch{bundle: setup(t), service: service.URL, path: "/v1/tenants/acme/effects/1,greet"}
	l.Launch = sender.Launch
	l.editor = l.role(t, trigger.RoleEditor, "acme", "e")
	l.setBot(t, "/redy", botFields)
	l.Subscribe(t)
	l.run(t)
	require.Equal(t, http.StatusCreated, l.post(t, l.editor, "/v1/tenants/acme/cards", `{"board":"issues","column":"todo","title":"One"}`).Status)
	l.await(t, trigger.StateFailed)
	return l
}

func (l *rejectedLaunch) await(t *testing.T, state trigger.State) {
	t.Helper()
	settle := servertest.Recv(t, l.Settled)
	for settle.HandBack {
		settle = servertest.Recv(t, l.Settled)
	}
	require.Equal(t, state, settle.To)
}

func (l *rejectedLaunch) setBot(t *testing.T, path, fields string) {
	t.Helper()
	bot := fmt.Sprintf(`{"name":"implementer","url":%q,%s}`, l.service+path, fields)
	body[Bot](t, l.send(t, l.editor, http.MethodPut, "/v1/tenants/acme/bots/implementer", "*", bot), http.StatusOK)
}

func (l *rejectedLaunch) seenBy(t *testing.T, token string) EffectDetail {
	t.Helper()
	return body[EffectDetail](t, l.get(t, token, l.path), http.StatusOK)
}

func TestW38_AnEditChangesNoRecord(t *testing.T) {
	t.Parallel()
	l := newRejectedLaunch(t, `"method":"PUT","headers":{"X-Team":"blue"}`)
	l.setBot(t, "/ready", `"headers":{"X-Team":"red"}`)
	failed := l.seenBy(t, l.editor)
	require.NotNil(t, failed.Request)
	assert.Equal(t, []string{"PUT", l.service + "/redy", "blue"}, []string{failed.Request.Method, failed.Request.URL, failed.Request.Headers["X-Team"]})
	assert.Contains(t, failed.Request.Body, `"title":"One"`)

	require.Equal(t, http.StatusOK, l.post(t, l.editor, l.path+"/replay", "").Status)
	l.await(t, trigger.StateDone)
	done := l.seenBy(t, l.editor)
	var lines []string
	for _, x := range done.Exchanges {
		lines = append(lines, fmt.Sprintf("%s %s %d %s", x.Method, x.URL, x.Status, x.Response))
	}
	require.Equal(t, []string{"PUT " + l.service + "/redy 422 " + rejectedField, "POST " + l.service + "/ready 200 welcome"}, lines)
	assert.Equal(t, done.Errors[0].At, done.Exchanges[0].At)
	assert.Equal(t, l.service+"/ready", done.Request.URL)
}

func TestW38_OnlyWhoMayEditTheBotSeesBodies(t *testing.T) {
	t.Parallel()
	l := newRejectedLaunch(t, `"body":{"txt":"about ${card.title}"}`)
	admin := l.token(t, "")
	for _, token := range []string{admin, l.editor} {
		got := l.seenBy(t, token)
		require.Len(t, got.Exchanges, 1)
		assert.JSONEq(t, `{"txt":"about One"}`, got.Exchanges[0].Request)
		assert.Contains(t, got.Exchanges[0].Response, "headline")
	}
	const bodies = "headline|about One"
	bot := l.tokenAs(t, TokenParams{Name: "b", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID})
	for _, token := range []string{l.role(t, trigger.RoleViewer, "acme", "v"), bot} {
		assert.True(t, l.seenBy(t, token).BodiesHidden)
		assert.NotRegexp(t, bodies, l.get(t, token, l.path).Body)
	}

	test := body[BotTest](t, l.post(t, l.editor, "/v1/tenants/acme/bots/implementer/test", ""), http.StatusOK)
	assert.Contains(t, test.Exchange.Response, "headline")
	for _, reads := range []map[string]string{calls(), adminCalls()} {
		for op, path := range reads {
			if op != "get-effect" && op != "stream-events" && op != "check-hook" {
				assert.NotRegexp(t, bodies, l.get(t, admin, path).Body, op)
			}
		}
	}
	assert.NotRegexp(t, bodies, l.Logs.String())
}

func TestW38_ABotCanOptOut(t *testing.T) {
	t.Parallel()
	l := newRejectedLaunch(t, `"record":false`)
	got := l.seenBy(t, l.editor)
	assert.Empty(t, got.Exchanges)
	assert.Equal(t, l.service, "http://"+got.Errors[0].Host)
	assert.Equal(t, l.service+"/redy", got.Request.URL, "as in earlier releases")
	assert.Equal(t, "1", got.Request.Headers[launch.HeaderAttempt])

	wait.Until(t, "a later millisecond", func() bool { return l.Mem.Now().After(got.Errors[0].At.Add(time.Millisecond)) })
	l.setBot(t, "/ready", `"record":false`)
	got = l.seenBy(t, l.editor)
	assert.Empty(t, got.Request.URL, "the new address has got no request")
	assert.Empty(t, got.Request.Headers)
	assert.Contains(t, got.Request.Body, `"title":"One"`)
	requireRefused(t, l.post(t, l.editor, "/v1/tenants/acme/bots", `{"name":"p","kind":"pull","record":false}`), http.StatusUnprocessableEntity, "body.record")
}

func TestSavingWarnsOfADeniedAddress(t *testing.T) {
	t.Parallel()
	for warns, params := range map[bool]launch.HTTPParams{true: {}, false: {Networks: launch.Loopback}} {
		b := setup(t)
		b.api.CheckAddress = launch.New(params).CheckAddress
		editor := b.role(t, trigger.RoleEditor, "acme", "e")
		const bot = `{"name":"near","url":"http://127.0.0.1:1/","body":{"a":1}}`
		for _, got := range []answer{
			b.post(t, editor, "/v1/tenants/acme/apply", asJSON(ApplyBody{File: "bots: [" + bot + "]", DryRun: true})),
			b.post(t, editor, "/v1/tenants/acme/bots", bot),
			b.send(t, editor, http.MethodPut, "/v1/tenants/acme/bots/near", "*", bot),
			b.get(t, editor, "/v1/tenants/acme/bots/near"),
		} {
			assert.Less(t, got.Status, 300, got.Body)
			assert.Equal(t, warns, strings.Contains(got.Body, "--bot-networks"), got.Body)
		}
	}
}
