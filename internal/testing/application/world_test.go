package application

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenant = "home"
	secret = "application-secret-0123456789abcdef"
	// baseConfig takes the URL of the bots, and ends within its triggers.
	baseConfig = `
boards:
  - {name: work, columns: [{id: todo}, {id: ready}, {id: review}, {id: done, terminal: true}]}
  - {name: side, columns: [{id: todo}, {id: ready}, {id: review}, {id: done, terminal: true}]}
bots:
  - {name: app, url: %[1]q, secret: {env: SECRET}, retry_for: 10m}
  - {name: agent, url: %[1]q, secret: {env: SECRET}}
triggers:
`
	feed        = "  - {name: sync, feed: true, bot: app}\n"
	compactFeed = "  - {name: sync, feed: true, compact: true, bot: app}\n"
)

// site is a running triggerd, as an admin reaches it.
type site struct {
	t          *testing.T
	store      trigger.Store
	client     *http.Client
	url, admin string
	sealer     trigger.Sealer
	timing     server.Timing
	// stop stops the replica that serve has started last.
	stop func()
}

func newSite(t *testing.T, store trigger.Store) *site {
	t.Helper()
	_, admin, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "mona", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	return &site{t: t, store: store, admin: admin, sealer: sealer, timing: server.TimingDefault(), client: client}
}

func asJSON[T any](t *testing.T, value T) string {
	t.Helper()
	text, err := json.Marshal(value)
	require.NoError(t, err)
	return string(text)
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &value), text)
	return value
}

// request sends a request such as "GET cards". A relative path is the tenant's.
func (s *site) request(line, body string) (status int, text string) {
	s.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/v1/tenants/" + tenant + "/" + path
	}
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	require.NoError(s.t, err)
	request.Header.Set("Authorization", "Bearer "+s.admin)
	if method == http.MethodPut {
		request.Header.Set("If-Match", "*")
	}
	response, err := s.client.Do(request)
	require.NoError(s.t, err)
	defer func() { _ = response.Body.Close() }()
	read, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	return response.StatusCode, string(bytes.TrimSpace(read))
}

// call is request for one that must succeed.
func (s *site) call(line, body string) string {
	s.t.Helper()
	status, text := s.request(line, body)
	require.Less(s.t, status, 300, "%s %s: %s", line, body, text)
	return text
}

func (s *site) apply(file string) string {
	s.t.Helper()
	return s.call("POST /v1/apply", asJSON(s.t, api.ApplyBody{File: file, Secrets: []api.ApplySecret{{Env: "SECRET", Text: secret}}}))
}

// undo reverts a trigger's changes and their reactions with a correction, and resumes the trigger.
func (s *site) undo(name string) {
	s.t.Helper()
	path := "POST subscriptions/" + name
	for next := ""; ; {
		text := s.call(path+"/undo?continue="+next, `{"reactions": true, "comment": "That was a mistake."}`)
		if next = decode[struct{ Next string }](s.t, text).Next; next == "" {
			break
		}
	}
	s.call(path+"/resume", "{}")
}

// world is a server in virtual time, and an application.
type world struct {
	*site
	app    *app
	outbox *outboxStore
	// queued has the changes in the outbox, and commits all that were ever there.
	queued, commits []committed
	// diverged has the keys whose versions the application's restore has taken back, until their repair.
	diverged map[string]bool

	mu sync.Mutex
	// inbox has the feed's accepted launches that the application has yet to store.
	inbox []string
	// fail, if set, returns the error of a launch, or nil.
	fail func() error
	// agent has the bodies of all attempts to launch another bot than the application, and agentErr is their result.
	agent    []string
	agentErr error
	// agentKeys has the time of each key's latest attempt.
	agentKeys map[string]time.Time
}

func configWith(triggers string) string {
	return fmt.Sprintf(baseConfig, "https://app.example/") + triggers
}

func virtual(t *testing.T, triggers string, test func(t *testing.T, w *world)) {
	t.Helper()
	virtualOn(t, func(*testing.T) *boardmem.Store { return boardmem.New() }, triggers, test)
}

func virtualOn(t *testing.T, open func(*testing.T) *boardmem.Store, triggers string, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &outboxStore{Store: open(t)}
		w := &world{site: newSite(t, store), app: newApp(), outbox: store}
		w.url = "http://triggerd.example"
		w.start()
		w.apply(configWith(triggers))
		test(t, w)
	})
}

func (w *world) start() {
	w.t.Helper()
	socket, transport := pipenet.Listen(w.t)
	w.client.Transport = transport
	w.serve(listener.With(w.t.Context(), socket), w)
}

// serve starts a replica in this process, and returns its address.
func (s *site) serve(ctx context.Context, launcher trigger.Launcher) string {
	s.t.Helper()
	replica, err := server.New(server.Params{
		Store: s.store, Sealer: s.sealer, Launcher: launcher, Logger: zerolog.New(s.t.Output()).Level(zerolog.ErrorLevel),
		Listen: "127.0.0.1:0", Name: "one", Timing: s.timing,
	})
	require.NoError(s.t, err)
	require.NoError(s.t, replica.Start(ctx))
	s.t.Cleanup(replica.Stop)
	s.stop = replica.Stop
	return replica.Addr()
}

// Launch implements trigger.Launcher.
func (w *world) Launch(_ context.Context, r trigger.LaunchRequest) (_ trigger.Launched, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !strings.HasPrefix(r.BotID, "app") {
		w.agent = append(w.agent, r.Body)
		if w.agentKeys == nil {
			w.agentKeys = make(map[string]time.Time)
		}
		w.agentKeys[r.Key] = time.Now()
		return trigger.Launched{}, w.agentErr
	}
	if w.fail != nil {
		err = w.fail()
	}
	if err == nil {
		w.inbox = append(w.inbox, r.Body)
	}
	return trigger.Launched{}, err
}

func (w *world) failWith(fail func() error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fail = fail
}

func (w *world) failAgent(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.agentErr = err
}

func (w *world) agentLaunches() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.agent)
}

// takeAgentKeys returns the launches of other bots since the previous call.
func (w *world) takeAgentKeys() map[string]time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	keys := w.agentKeys
	w.agentKeys = nil
	return keys
}

func (w *world) takeInbox() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	bodies := w.inbox
	w.inbox = nil
	return bodies
}

// send commits a person's change in the application, and sends it.
func (w *world) send(c change) {
	w.t.Helper()
	c.Actor = "u42"
	w.call("POST card-changes", asJSON(w.t, w.app.commit(c)))
}

// after lets time pass, and returns the launches that the application has then stored.
func (w *world) after(d time.Duration) []string {
	w.t.Helper()
	time.Sleep(d)
	bodies := w.takeInbox()
	for _, body := range bodies {
		require.NoError(w.t, w.app.receive(body))
	}
	return bodies
}

// until lets time pass until a condition holds.
func (w *world) until(what string, holds func() bool) {
	w.t.Helper()
	for began := time.Now(); !holds(); time.Sleep(moment) {
		require.Less(w.t, time.Since(began), 3*time.Hour, what)
	}
}
