package providertest

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// feed is how triggerd learns of changes.
type feed string

const (
	byPolls    feed = "polls"
	byWebhooks feed = "webhooks"
)

const (
	// soon is enough for a late or repeated webhook, or for a poll of a connection without webhooks.
	soon = 40 * time.Second
	// catchUp is enough for the poll that finds what a lost webhook had.
	catchUp = 7 * time.Minute
)

// virtualWorld is a world in virtual time, whose connection has a token and reads comments and blockers.
type virtualWorld struct {
	*world
	standIn
	courier *courier
	feed    feed
	timing  server.Timing
	// rejection, unless it is 0, is the status of the response to each of triggerd's requests.
	rejection atomic.Int64
}

// onEachTracker runs a test on the stand-in of each tracker. The test has to call connect.
func onEachTracker(t *testing.T, f feed, test func(*testing.T, *virtualWorld)) {
	t.Helper()
	for name, newStandIn := range standIns {
		t.Run(name+" by "+string(f), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { test(t, newVirtualWorld(t, newStandIn, f)) })
		})
	}
}

// onEachFeed is onEachTracker with polls, and with webhooks.
func onEachFeed(t *testing.T, test func(*testing.T, *virtualWorld)) {
	t.Helper()
	onEachTracker(t, byPolls, test)
	onEachTracker(t, byWebhooks, test)
}

// newVirtualWorld turns the quick polls off if there are webhooks, so that no poll hides a webhook's fault.
func newVirtualWorld(t *testing.T, newStandIn func(*testing.T, *courier) standIn, f feed) *virtualWorld {
	t.Helper()
	w := &virtualWorld{world: &world{Bundle: servertest.New(t), t: t}, feed: f, timing: server.TimingDefault()}
	w.courier = &courier{t: t, client: w.Client, fate: punctual}
	w.standIn = newStandIn(t, w.courier)
	w.Subject = Subject{Spec: w.spec, Token: w.token}
	w.Spec.Blockers = new(true)
	w.timing.FleetEvery = time.Hour // the metrics only cost time
	if f == byPolls {
		w.timing.GitHubPoll = poll.FastDefault
	}
	return w
}

// connect starts a replica, and lets it import the issues.
func (w *virtualWorld) connect() {
	w.t.Helper()
	w.startReplica()
	time.Sleep(soon + 137*time.Millisecond) // so that no change is made at the instant of a poll
	require.NotZero(w.t, w.follow().Import.EndedAt, "%s", w.Logs)
}

func (w *virtualWorld) startReplica() {
	w.t.Helper()
	w.configure(false)
	w.makeDoneTerminal()
	w.runReplica()
	if w.feed == byWebhooks {
		w.addWebhook()
	}
}

// runReplica starts a replica on the stored configuration.
func (w *virtualWorld) runReplica() {
	w.t.Helper()
	socket, transport := pipenet.Listen(w.t)
	transport.IdleConnTimeout = time.Minute // or a request may meet the server's closing of its connection
	w.Client.Transport = transport
	launched := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		w.lastLaunch.Store(&r)
		return trigger.Launched{}, nil
	}
	var err error
	w.replica, err = server.New(server.Params{
		Store: cmp.Or[trigger.Store](w.store, w.Mem), Sealer: w.Sealer, Launcher: servertest.LaunchFunc(launched), Trackers: roundTripper(w.forward),
		Logger: zerolog.New(w.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", PublicURL: virtualURL, Name: "replica", Timing: w.timing,
	})
	require.NoError(w.t, err)
	require.NoError(w.t, w.replica.Start(listener.With(w.t.Context(), socket)))
	w.t.Cleanup(w.replica.Stop)
	w.t.Cleanup(w.courier.sending.Wait)
}

func (w *virtualWorld) makeDoneTerminal() {
	board, err := w.Mem.Boards().Get(w.t.Context(), tenantID, boardID)
	require.NoError(w.t, err)
	board.Columns[len(board.Columns)-1].Terminal = true
	board.Revision++
	require.NoError(w.t, w.Mem.Boards().Save(w.t.Context(), board))
}

func (w *virtualWorld) forward(r *http.Request) (*http.Response, error) {
	if status := w.rejection.Load(); status != 0 {
		return emptyResponse(r, int(status)), nil
	}
	return w.transport.RoundTrip(r)
}

// openOld opens an issue, and lets the three minutes pass that Linear's history lacks.
func (w *virtualWorld) openOld(title string) *standInIssue {
	issue := w.open(title)
	time.Sleep(4 * time.Minute)
	return issue
}

func (w *virtualWorld) follow() *trigger.HookFollow {
	return w.state(trigger.HookFollowID(hookID)).Follow
}

// onlyRow returns the row of a trigger that has to have fired once.
func (w *virtualWorld) onlyRow(name string) trigger.Effect {
	w.t.Helper()
	rows, err := w.Mem.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 100})
	require.NoError(w.t, err)
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.SubscriptionID != name })
	require.Len(w.t, rows, 1, "%s", w.Logs)
	return rows[0]
}
