package customevents

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	hook  = "POST " + home + "/hooks/"
	hooks = `
tenants:
  - id: home
    hooks:
      - {name: standard, provider: webhook, secret: {env: SECRET}, event: {kind: ci.failed}}
      - {name: hmac, provider: webhook, auth: hmac, secret: {env: SECRET}, event: {kind: ci.failed}}
      - {name: slack, provider: webhook, auth: slack, secret: {env: SECRET}}
      - name: token
        provider: webhook
        auth: bearer
        auth_header: X-Token
        secret: {env: SECRET}
        event: {when: '!has(data.skip) && !("x-token" in headers)', id: "${data.id}", kind: '${headers["x-kind"]}', card: "build:${data.id}"}
`
)

func mac(key, text string) []byte {
	m := hmac.New(sha256.New, []byte(key))
	m.Write([]byte(text))
	return m.Sum(nil)
}

func unix(age time.Duration) string { return strconv.FormatInt(time.Now().Add(-age).Unix(), 10) }

func slackHeaders(body string, age time.Duration) []string {
	at := unix(age)
	return []string{"X-Slack-Request-Timestamp", at, "X-Slack-Signature", "v0=" + hex.EncodeToString(mac(secret, "v0:"+at+":"+body))}
}

// deliver sends a request to a hook, and requires a status. Like a real sender, it redelivers if it is asked to:
// a busy database can outlast a delivery's timeout.
func (r *replica) deliver(want int, name, body string, headers ...string) string {
	r.Helper()
	var status int
	var text string
	wait.Until(r, "a response other than 503", func() bool {
		status, text = r.request(hook+name, body, headers...)
		return status == want || status != http.StatusServiceUnavailable
	})
	require.Equal(r, want, status, text)
	return text
}

func TestHooksAuthenticate(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), hooks, "SECRET")
	const body = `{"id": 1}`
	standard := func(age time.Duration) []string {
		at := unix(age)
		signed := base64.StdEncoding.EncodeToString(mac("the secret of the tests.", "msg_1."+at+"."+body))
		return []string{"Webhook-Id", "msg_1", "Webhook-Timestamp", at, "Webhook-Signature", "v1,b2xk v1," + signed}
	}
	for _, c := range []struct {
		hook    string
		headers []string
		want    string
	}{
		{"standard", standard(0), "accepted"},
		{"standard", standard(time.Minute), "duplicate"},
		{"hmac", []string{"X-Hub-Signature-256", "sha256=" + hex.EncodeToString(mac(secret, body))}, "accepted"},
		{"hmac", []string{"X-Hub-Signature-256", base64.StdEncoding.EncodeToString(mac(secret, body))}, "duplicate"},
		{"slack", slackHeaders(body, 0), "ignored"},
	} {
		require.Contains(t, r.deliver(http.StatusOK, c.hook, body, c.headers...), c.want)
		r.deliver(http.StatusUnauthorized, c.hook, `{"id": 2}`, c.headers...)
		r.deliver(http.StatusUnauthorized, c.hook, body)
	}
	r.deliver(http.StatusUnauthorized, "standard", body, standard(10*time.Minute)...)
	r.deliver(http.StatusUnauthorized, "slack", body, slackHeaders(body, 10*time.Minute)...)
	r.deliver(http.StatusUnauthorized, "token", body, "X-Token", secret+"x")
	r.deliver(http.StatusUnauthorized, "token", body, "Authorization", "Bearer "+secret)
	require.Len(t, list[trigger.Event](r, "/events"), 2)
}

func TestHookRejectionsShowInItsDeliveries(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, hooks, "SECRET")
		cases := []struct {
			body, kind, token string
			status            int
			want              string
		}{
			{`{"id":9007199254740993,"b":1,"a":2}`, "ci.failed", secret, http.StatusOK, "accepted"},
			{`{"id":9007199254740993,"a":2,"b":1}`, "ci.failed", secret, http.StatusOK, "duplicate"},
			{`{"id":9007199254740993}`, "ci.failed", secret, http.StatusConflict, "already used"},
			{`{"skip":1}`, "ci.failed", secret, http.StatusOK, "event.when"},
			{`{}`, "ci.failed", secret, http.StatusBadRequest, "event.id"},
			{`id=2`, "ci.failed", secret, http.StatusBadRequest, "must be JSON"},
			{`{"id":2}`, "card.moved", secret, http.StatusUnprocessableEntity, "reserved"},
			{`{"id":2,"x":"` + strings.Repeat("x", trigger.EventDataMaxBytes) + `"}`, "ci.failed", secret, http.StatusUnprocessableEntity, "at most"},
			{`{"id":2}`, "ci.failed", "wrong", http.StatusUnauthorized, "X-Token does not match"},
		}
		for _, c := range cases {
			require.Contains(t, r.deliver(c.status, "token", c.body, "X-Token", c.token, "X-Kind", c.kind), c.want)
		}
		var shown string
		for deadline := time.Now().Add(servertest.Wait); !strings.Contains(shown, "does not match"); time.Sleep(servertest.Tick) {
			require.True(t, time.Now().Before(deadline), shown)
			shown = r.call(http.StatusOK, "GET "+home+"/hooks/token/deliveries", "")
		}
		for _, c := range cases {
			require.Contains(t, shown, c.want)
		}
		require.Contains(t, shown, `"id":"9007199254740993"`)
		events := list[trigger.Event](r, "/events")
		require.Len(t, events, 1)
		require.Equal(t, cases[0].body, string(events[0].Data))
		require.Empty(t, events[0].CardID, "no card has the link")
	})
}

func TestInvalidHooksAreRejected(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), hooks, "SECRET")
	for fields, want := range map[string]string{
		`"provider":"webhook"`:                                                 "body.event.kind",
		`"provider":"webhook","event":{"kind":"run.done"}`:                     "reserved",
		`"provider":"webhook","event":{"kind":"a.b","id":"data.id"}`:           "body.event.id",
		`"provider":"webhook","event":{"kind":"a.b","card":"${body.x}"}`:       "body.event.card",
		`"provider":"webhook","event":{"kind":"a.b","when":"size(data)"}`:      "body.event.when",
		`"provider":"webhook","event":{"kind":"a.b"},"auth_header":"X-A"`:      "body.auth_header",
		`"provider":"webhook","event":{"kind":"a.b"},"repositories":["a/b"]`:   "body.repositories",
		`"provider":"webhook","event":{"kind":"a.b"},"secret":"whsec_c2hvcnQ"`: "body.secret",
		`"provider":"webhook","auth":"slack"`:                                  "Signing Secret",
		`"provider":"github"`:                                                  "body.board",
		`"provider":"github","auth":"hmac"`:                                    "body.auth",
	} {
		require.Contains(t, r.call(http.StatusUnprocessableEntity, "POST "+home+"/hooks", `{"name":"new",`+fields+`}`), want, fields)
	}
	require.Contains(t, r.call(http.StatusCreated, "POST "+home+"/hooks", `{"name":"new","provider":"webhook","event":{"kind":"a.b"}}`), `"secret":"whsec_`)

	exported := decode[apply.Exported](r, r.call(http.StatusOK, "GET "+home+"/export", ""))
	again, err := json.Marshal(api.ApplyBody{File: exported.File})
	require.NoError(t, err)
	for _, c := range decode[apply.Result](r, r.call(http.StatusOK, "POST "+home+"/apply", string(again))).Changes {
		require.Equal(t, apply.Unchanged, c.Action, c.Name)
	}
}
