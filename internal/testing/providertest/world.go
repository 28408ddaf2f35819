package providertest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenantID = "acme"
	boardID  = "conformance"
	hookID   = "conformance"
)

// world is a replica whose hook follows a Subject. It polls once at its start, and again after poll.
type world struct {
	Subject
	*servertest.Bundle
	t       *testing.T
	api     *Gate
	replica *server.Server
	// store, if set, wraps Mem for the replica.
	store trigger.Store
	// lastLaunch is the latest request to a bot.
	lastLaunch atomic.Pointer[trigger.LaunchRequest]
}

// newWorld starts a replica. It posts comments only if asked to, because trackers limit their rate.
func newWorld(t *testing.T, s Subject, posts bool) *world {
	t.Helper()
	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(transport.Close)
	w := &world{Subject: s, Bundle: servertest.New(t), t: t, api: &Gate{Next: transport}}
	w.configure(posts)
	w.start(time.Hour)
	if s.Token != "" {
		w.await(func() bool { return !w.polledAt().IsZero() })
	}
	return w
}

// configure saves the board, the triggers and the hook.
func (w *world) configure(posts bool) {
	t := w.t
	columns := tracker.ColumnsFor([]string{Backlog, Ready, Review, "Done"})
	require.NoError(t, w.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: tenantID, ID: boardID, Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
	allCards := trigger.EventFilter{Cards: trigger.CardsAll}
	w.subscribe("labeled", trigger.SubscriptionSpec{BotID: servertest.BotID, On: allCards, If: trigger.Conditions{LabelsAll: []string{"agent"}}})
	w.subscribe("moved", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID, To: "ready"}})
	w.subscribe("commented", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{Command: "fix", Cards: trigger.CardsAll}})

	hook := &trigger.Hook{TenantID: tenantID, ID: hookID, HookSpec: w.Spec, Revision: 1, UpdatedAt: w.Mem.Now()}
	hook.BoardID = boardID
	hook.Columns = trigger.HookColumns{Open: "backlog", Closed: "done"}
	hook.Comments = new(true)
	if !posts {
		hook.Writes.Comments = trigger.Off
	}
	for field, secret := range map[*trigger.Sealed]string{&hook.Secret: Secret, hook.TokenField(): w.Token} {
		if secret != "" {
			sealed, err := w.Sealer.Seal(hook.Owner(), []byte(secret))
			require.NoError(t, err)
			*field = sealed
			w.Hidden = append(w.Hidden, secret)
		}
	}
	require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
}

func (w *world) start(pollEvery time.Duration) {
	timing := server.TimingDefault()
	timing.GitHubEvery = pollEvery
	timing.Poll = 20 * time.Millisecond
	timing.RetryBase = 20 * time.Millisecond
	launched := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		w.lastLaunch.Store(&r)
		return trigger.Launched{URL: "https://agents.example.com/1"}, nil // without a run to follow, nothing is posted
	}
	var err error
	w.replica, err = server.New(server.Params{
		Store: cmp.Or[trigger.Store](w.store, w.Mem), Sealer: w.Sealer, Launcher: servertest.LaunchFunc(launched), GitHub: w.api,
		Logger: zerolog.New(w.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", Name: "replica", Timing: timing,
	})
	require.NoError(w.t, err)
	require.NoError(w.t, w.replica.Start(w.t.Context()))
	w.t.Cleanup(w.replica.Stop)
}

func (w *world) subscribe(name string, spec trigger.SubscriptionSpec) {
	s := &trigger.Subscription{TenantID: tenantID, ID: name, SubscriptionSpec: spec}
	s.Edited(w.Mem.Now())
	require.NoError(w.t, w.Mem.Subscriptions().Save(w.t.Context(), s))
}

// await fails the test with the replica's log unless the condition comes true.
func (w *world) await(condition func() bool) {
	w.t.Helper()
	for deadline := time.Now().Add(servertest.Wait); !condition(); time.Sleep(2 * servertest.Tick) {
		if time.Now().After(deadline) {
			require.FailNow(w.t, "timed out", "%+v\n%s", w.state(trigger.HookFollowID(hookID)).Follow, w.Logs)
		}
	}
}

func (w *world) state(id string) *trigger.HookState {
	state, err := trigger.HookStateOf(w.t.Context(), w.Mem, tenantID, id)
	require.NoError(w.t, err)
	return state
}

func (w *world) polledAt() time.Time {
	return cmp.Or(w.state(trigger.HookFollowID(hookID)).Follow, &trigger.HookFollow{}).AskedAt
}

// poll restarts the replica so that it polls, and checks what has fired once it has seen everything twice.
func (w *world) poll(want map[string]int) {
	w.t.Helper()
	w.replica.Stop()
	w.start(time.Second)
	for deadline, after := time.Now().Add(servertest.Wait), 0; after < 2 && time.Now().Before(deadline); {
		last := w.polledAt()
		w.await(func() bool { return w.polledAt().After(last) })
		if len(w.fired()) >= len(want) {
			after++
		}
	}
	require.Equal(w.t, want, w.fired(), "with polling")
}

// fired waits until the replica is idle, and counts the rows of triggers, by "title: trigger".
func (w *world) fired() map[string]int {
	w.t.Helper()
	var rows []trigger.Effect
	ctx := w.t.Context()
	w.await(func() bool {
		before, _ := w.Mem.HeadGet(ctx, tenantID) // there is none before the first event
		var err error
		rows, err = w.Mem.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, Limit: 1000})
		require.NoError(w.t, err)
		after, _ := w.Mem.HeadGet(ctx, tenantID)
		matched := after == nil || before != nil && before.Cursor == after.Seq
		return matched && !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() })
	})
	fired := make(map[string]int)
	for i := range rows {
		row := &rows[i]
		require.Equal(w.t, trigger.StateDone, row.State, "%s: %+v", row.ID, row.Errors)
		if row.SubscriptionID != "" {
			fired[row.Title()+": "+row.SubscriptionID]++
		}
	}
	return fired
}

// send posts webhooks that have to be accepted with the provider's status.
func (w *world) send(webhooks ...Webhook) {
	w.t.Helper()
	for _, webhook := range webhooks {
		require.Equal(w.t, cmp.Or(providers.Of(&w.Spec).Info().Accepted, http.StatusAccepted), w.post(webhook), "%s", w.Logs)
	}
}

func (w *world) request(webhook Webhook) *http.Request {
	url := "http://" + w.replica.Addr() + "/v1/tenants/" + tenantID + "/hooks/" + hookID
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, url, bytes.NewReader(webhook.Body))
	require.NoError(w.t, err)
	request.Header = webhook.Header.Clone()
	return request
}

func (w *world) post(webhook Webhook) (status int) {
	response, err := w.Client.Do(w.request(webhook))
	require.NoError(w.t, err)
	defer func() { _ = response.Body.Close() }()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// announce sends the headers of a body with a length, and returns the status of the response.
func (w *world) announce(header http.Header, length int) int {
	request := w.request(Webhook{Header: header})
	conn, err := (&net.Dialer{}).DialContext(w.t.Context(), "tcp", request.URL.Host)
	require.NoError(w.t, err)
	defer func() { _ = conn.Close() }()
	var text bytes.Buffer
	fmt.Fprintf(&text, "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n", request.URL.Path, request.URL.Host, length)
	require.NoError(w.t, header.WriteSubset(&text, map[string]bool{"Content-Length": true}))
	_, err = io.WriteString(conn, text.String()+"\r\n")
	require.NoError(w.t, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), request)
	require.NoError(w.t, err)
	defer func() { _ = response.Body.Close() }()
	return response.StatusCode
}

// Gate can hold the requests to the tracker.
type Gate struct {
	Next    http.RoundTripper
	open    sync.RWMutex
	waiting atomic.Int32
}

// Hold holds all requests until release is called, which may be repeated.
func (g *Gate) Hold() (release func()) {
	g.open.Lock()
	return sync.OnceFunc(g.open.Unlock)
}

// Holds reports whether a request is waiting.
func (g *Gate) Holds() bool { return g.waiting.Load() > 0 }

// RoundTrip implements http.RoundTripper.
func (g *Gate) RoundTrip(r *http.Request) (*http.Response, error) {
	g.waiting.Add(1)
	g.open.RLock()
	g.waiting.Add(-1)
	g.open.RUnlock()
	return g.Next.RoundTrip(r)
}
