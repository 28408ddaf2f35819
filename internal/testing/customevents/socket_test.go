package customevents

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/slacktest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	appToken = "token: {env: SLACK_APP_TOKEN}"
	mention  = `"type":"app_mention","ts":"1.000100","text":"<@UAPP> fix the login"`
)

// slackByRequest returns the manual's recipe for Slack as it is changed for a public address.
func slackByRequest(t *testing.T) string {
	t.Helper()
	file := recipe(t, "slack.yaml")
	require.Contains(t, file, appToken)
	return strings.Replace(file, appToken, "secret: {env: SLACK_SIGNING_SECRET}", 1)
}

// socketWorld is a replica with the manual's recipe for Slack, and Slack's stand-in.
type socketWorld struct {
	*replica
	app    *slacktest.Slack
	server *server.Server
	logs   *servertest.Log
	// wire, if set, changes each response of Slack.
	wire atomic.Pointer[func(*http.Request, *http.Response)]
	http *launch.HTTP
}

// RoundTrip implements http.RoundTripper. It reaches only loopback addresses.
func (w *socketWorld) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Hostname() != "127.0.0.1" {
		w.Errorf("a request to %s", req.URL.Host)
		return nil, http.ErrNotSupported
	}
	resp, err := w.http.RoundTrip(req)
	if change := w.wire.Load(); err == nil && change != nil {
		(*change)(req, resp)
	}
	return resp, err
}

func startSocket(t *testing.T, store trigger.Store) *socketWorld {
	t.Helper()
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	w := &socketWorld{
		replica: &replica{T: t, store: store, sealer: sealer}, app: slacktest.New(t), logs: new(servertest.Log),
		http: launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback}),
	}
	t.Cleanup(func() {
		w.http.Close()
		w.requireNoSecret(w.logs.String())
	})
	w.server = w.serve("one")
	w.url = "http://" + w.server.Addr()
	w.admin = w.token(api.TokenParams{Role: trigger.RoleAdmin})
	return w
}

func (w *socketWorld) serve(name string) *server.Server {
	w.Helper()
	timing := server.TimingDefault()
	timing.GitHubEvery = time.Second
	s, err := server.New(server.Params{
		Store: w.store, Sealer: w.sealer, Logger: zerolog.New(w.logs), Listen: "127.0.0.1:0", Name: name, Timing: timing, Launcher: w.http, Trackers: w,
	})
	require.NoError(w, err)
	require.NoError(w, s.Start(w.Context()))
	w.Cleanup(s.Stop)
	return s
}

// apply applies the recipe with a token, and with pairs of texts replaced.
func (w *socketWorld) apply(token string, replace ...string) string {
	w.Helper()
	replace = append(replace, appToken, appToken+"\n        server: "+w.app.URL)
	body, err := json.Marshal(api.ApplyBody{
		File: strings.NewReplacer(replace...).Replace(recipe(w.T, "slack.yaml")), Secrets: []api.ApplySecret{{Env: "SLACK_APP_TOKEN", Text: token}},
	})
	require.NoError(w, err)
	return w.call(http.StatusOK, "POST /v1/apply", string(body))
}

func (w *socketWorld) connect() *socketWorld {
	w.Helper()
	w.apply(slacktest.Token)
	w.app.Await(1)
	return w
}

func (w *socketWorld) requireNoSecret(text string) {
	w.Helper()
	for _, hidden := range []string{slacktest.Token, "xoxb-1", slacktest.TicketPrefix, slacktest.VerificationToken} {
		require.NotContains(w, text, hidden)
	}
}

// until waits for a condition, which runs in the test's goroutine.
func (w *socketWorld) until(what string, holds func() bool) {
	w.Helper()
	for deadline := time.Now().Add(servertest.Wait); !holds(); time.Sleep(servertest.Tick) {
		require.True(w, time.Now().Before(deadline), "timed out waiting for %s: %s", what, w.troubles())
	}
}

func (w *socketWorld) troubles() string {
	w.Helper()
	hooks, err := w.store.Hooks().List(w.Context(), tenant)
	require.NoError(w, err)
	troubles, err := ops.HookTroubles(w.Context(), w.store, hooks)
	require.NoError(w, err)
	var text strings.Builder
	for i := range troubles {
		fmt.Fprintf(&text, "%s: %s\n", troubles[i].Kind, troubles[i].Cause)
	}
	w.requireNoSecret(text.String())
	return text.String()
}

func (w *socketWorld) awaitTrouble(cause string) {
	w.Helper()
	w.until(cause, func() bool { return strings.Contains(w.troubles(), cause) })
}

func (w *socketWorld) awaitConnected() {
	w.Helper()
	w.until("the connection", func() bool {
		return strings.Contains(w.call(http.StatusOK, "GET "+home+"/hooks/slack/check", ""), "Connected to Slack")
	})
	require.Empty(w, w.troubles())
}

func TestSocket_Recipe(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		w := startSocket(t, store).connect()
		require.JSONEq(t, `{"response_type":"ephemeral","text":"Received."}`, w.app.Command("/task", "Fix a &lt; b").Await())
		w.idle() // the cards of two events are created in any order
		require.Empty(t, w.app.Event("Ev0", `"type":"message","ts":"0.5","text":"chatter"`).Await())
		w.app.Event("Ev1", mention).Await()
		w.idle()
		for range 2 { // Slack has missed the first acknowledgement
			w.app.Event("Ev2", `"type":"message","thread_ts":"1.000100","ts":"2.0","text":"on *main*"`).Await()
		}
		var titles []string
		for _, card := range w.cards() {
			titles = append(titles, card.Title)
		}
		require.Equal(t, []string{"Fix a < b", "fix the login"}, titles)
		comments := list[api.Comment](w.replica, "/cards/work-2/comments")
		require.Len(t, comments, 1)
		require.Equal(t, "on **main**", comments[0].Body)
		w.until("the deliveries", func() bool { return len(list[trigger.HookDelivery](w.replica, "/hooks/slack/deliveries")) == 5 })
		for _, path := range []string{"/events", "/hooks/slack", "/hooks/slack/deliveries", "/audit"} {
			w.requireNoSecret(w.call(http.StatusOK, "GET "+home+path, ""))
		}
	})
}

func TestSocket_AcknowledgesOnlyWhatIsStored(t *testing.T) {
	t.Parallel()
	store := &servertest.Store{Store: boardmem.New()}
	w := startSocket(t, store).connect()
	store.Fail("EventInsertMany")
	first := w.app.Event("Ev1", mention)
	w.app.Event("Ev2", `"type":"message","ts":"0.5","text":"ignored, and acknowledged after the first"`).Await()
	require.False(t, first.Acked())
	w.awaitTrouble("could not be stored")

	store.Heal()
	w.app.Retry()
	first.Await()
	require.Len(t, w.cards(), 1)
	w.until("the rejection to be settled", func() bool { return w.troubles() == "" })
}

func TestSocket_AnOversizedEventBlocksNoOther(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New()).connect()
	for size, cause := range map[int]string{200 << 10: "131072 bytes", 3 << 20: "1 MiB"} {
		large := w.app.Event("EvLarge", mention+`,"blocks":"`+strings.Repeat("x", size)+`"`)
		w.awaitTrouble(cause)
		w.app.Command("/task", "small").Await()
		require.False(t, large.Acked())
	}
	require.Len(t, w.cards(), 2)
	require.Len(t, w.app.Opens(), 1)
}

func TestSocket_ProblemsShowUntilTheyAreFixed(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New())
	w.apply("xoxb-1-bot")
	w.awaitTrouble("such as a bot token")
	require.Contains(t, w.call(http.StatusOK, "GET "+home+"/status", ""), "not_allowed_token_type")
	require.Contains(t, w.call(http.StatusOK, "GET "+home+"/status", ""), `"socket":true`)
	w.call(http.StatusAccepted, send, `{"id":"1","kind":"ci.failed"}`)
	w.connect().awaitConnected()

	w.app.SetSocketMode(false)
	w.awaitTrouble("Socket Mode is not turned on")
	w.app.SetSocketMode(true)
	w.awaitConnected()

	w.app.SetToken(slacktest.Token, false)
	w.awaitTrouble("token_revoked")
	w.app.SetToken("xapp-second", true)
	w.apply("xapp-second")
	w.awaitConnected()
	w.app.Command("/task", "again").Await()
}

func TestSocket_WaitsAsLongAsSlackAsks(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New())
	w.app.RateLimit(1)
	opens := w.connect().app.Opens()
	require.GreaterOrEqual(t, opens[1].Sub(opens[0]), time.Second)
}

func TestSocket_TooManyConnections(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New())
	var other *websocket.Conn
	for range slacktest.ConnectionsMax {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.app.URL+"/api/apps.connections.open", http.NoBody)
		require.NoError(t, err)
		req.Header.Set("Authorization", "Bearer "+slacktest.Token)
		resp, err := w.RoundTrip(req)
		require.NoError(t, err)
		var opened struct{ URL string }
		require.NoError(t, json.NewDecoder(resp.Body).Decode(&opened))
		require.NoError(t, resp.Body.Close())
		ws, _, err := websocket.Dial(t.Context(), opened.URL, nil) //nolint:bodyclose // Dial closes it
		require.NoError(t, err)
		t.Cleanup(func() { _ = ws.CloseNow() })
		other = ws
	}
	w.apply(slacktest.Token)
	w.awaitTrouble("an app can have 10 connections")
	require.NoError(t, other.CloseNow())
	w.awaitConnected()
}

// The library's errors quote the URL, and so its ticket.
func TestSocket_AFailedHandshakeShowsNoTicket(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New())
	w.wire.Store(new(func(_ *http.Request, resp *http.Response) {
		_ = resp.Body.Close()
		resp.Body = io.NopCloser(strings.NewReader(`{"ok":true,"url":"ws://127.0.0.1:1/link/?ticket=` + slacktest.TicketPrefix + `"}`))
	}))
	w.apply(slacktest.Token)
	w.awaitTrouble("open Slack's WebSocket: connection refused")
}

// deaf is a connection that loses what is written to it.
type deaf struct{ io.ReadCloser }

func (deaf) Write(p []byte) (int, error) { return len(p), nil }

// The stand-in keeps a silent connection for longer than the test waits, so only triggerd can end it.
func TestSocket_ADeadConnectionIsReplaced(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New())
	w.wire.Store(new(func(_ *http.Request, resp *http.Response) {
		if resp.StatusCode == http.StatusSwitchingProtocols {
			w.wire.Store(nil)
			resp.Body = deaf{resp.Body}
		}
	}))
	w.connect().until("another connection", func() bool { return len(w.app.Opens()) > 1 })
}

func TestSocket_EditsTakeEffect(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New()).connect()
	w.apply(slacktest.Token, "auth: slack", "auth: slack\n        event: {when: has(data.event)}")
	require.Contains(t, w.app.Command("/task", "one").Await(), "Ignored")
	require.Len(t, w.app.Opens(), 1, "the connection stays")

	first := w.app
	w.app = slacktest.New(t)
	w.connect()
	first.Await(0)

	w.call(http.StatusOK, "DELETE "+home+"/hooks/slack", "")
	w.app.Await(0)
	w.connect()
	w.call(http.StatusAccepted, "DELETE "+home, "")
	w.app.Await(0)
}

func TestSocket_AStoppingReplicaFinishesItsEventAndHandsOver(t *testing.T) {
	t.Parallel()
	store := &servertest.Store{Store: boardmem.New()}
	w := startSocket(t, store).connect()
	two := w.serve("two")
	storing, proceed := make(chan bool, 100), make(chan bool)
	store.On("EventInsertMany", func(context.Context) error {
		storing <- true
		<-proceed
		return nil
	})
	command := w.app.Command("/task", "one")
	servertest.Recv(t, storing)
	require.False(t, command.Acked())
	require.Len(t, w.app.Opens(), 1, "one replica connects")
	go w.server.Stop()
	w.until("the stop", func() bool { status, _ := w.request("GET /readyz", ""); return status != http.StatusOK })
	close(proceed)
	command.Await()

	w.url = "http://" + two.Addr()
	w.until("the other replica", func() bool { return len(w.app.Opens()) == 2 })
	w.awaitConnected()
	w.app.Command("/task", "two").Await()
	require.Len(t, w.cards(), 2)
}

func TestSocket_TakesNoRequestsAndKeepsItsToken(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New()).connect()
	for _, key := range []string{"", slacktest.Token} {
		const body = `{"command":"/task","text":"forged"}`
		at := unix(0)
		w.deliver(http.StatusNotFound, "slack", body, "X-Slack-Request-Timestamp", at, "X-Slack-Signature", fmt.Sprintf("v0=%x", mac(key, "v0:"+at+":"+body)))
	}
	require.Empty(t, decode[api.Hook](w.replica, w.call(http.StatusOK, "GET "+home+"/hooks/slack", "")).Path)
	require.NotContains(t, w.call(http.StatusOK, "GET "+home+"/export", ""), "SECRET")

	put := func(fields string) (int, string) {
		return w.request("PUT "+home+"/hooks/slack", `{"name":"slack","provider":"webhook",`+fields+`}`,
			"Authorization", "Bearer "+w.admin, "Content-Type", "application/json", "If-Match", "*")
	}
	for fields, want := range map[string]string{
		`"auth":"slack","server":"http://127.0.0.1:1"`:                    "body.token",
		`"auth":"slack","server":"` + w.app.URL + `","token":"xapp-1 2"`:  "begins with xapp-",
		`"auth":"bearer","event":{"kind":"a.b"}`:                          "body.secret",
		`"auth":"bearer","event":{"kind":"a.b"},"token":"xapp-something"`: "must be omitted",
	} {
		status, text := put(fields)
		require.Equal(t, http.StatusUnprocessableEntity, status, text)
		require.Contains(t, text, want)
	}
	status, text := put(`"auth":"bearer","event":{"kind":"a.b"},"secret":"` + secret + `"`)
	require.Equal(t, http.StatusOK, status, text)
	w.app.Await(0)
}

// The Signing Secret is never sent to the server, so a new server does not remove it.
func TestSocket_AnotherServerKeepsTheSigningSecret(t *testing.T) {
	t.Parallel()
	w := startSocket(t, boardmem.New()).connect()
	for _, fields := range []string{`"server":"` + w.app.URL + `","secret":"` + secret + `"`, `"server":"` + slacktest.New(t).URL + `"`} {
		status, text := w.request("PUT "+home+"/hooks/slack", `{"name":"slack","provider":"webhook","auth":"slack","token":"`+slacktest.Token+`",`+fields+`}`,
			"Authorization", "Bearer "+w.admin, "Content-Type", "application/json", "If-Match", "*")
		require.Equal(t, http.StatusOK, status, text)
		require.NotEmpty(t, decode[api.Hook](w.replica, text).Path, fields)
	}
}
