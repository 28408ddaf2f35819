package outsiders

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The accounts: a maintainer, an outsider and a bot.
const (
	mona    = "mona"
	eve     = "eve"
	planner = "planner[bot]"
)

// What becomes of a launch.
const (
	launched   = "succeeded"
	unapproved = "outsider"
	edited     = "outsider_edit"
)

const (
	tenantID = "acme"
	// lasting is the name of a bot whose runs don't end. Those of all others succeed at once.
	lasting    = "lasting"
	hookSecret = "outsiders-secret-0123456789abcdef"
)

// world is a replica with the board work, which follows one issue by webhooks, and the bot agent.
type world struct {
	*servertest.Bundle
	issue
	t      *testing.T
	admin  string
	cardID string
	// triggers has the ids of the triggers, by name.
	triggers map[string]string
	// clock is the tracker's time.
	clock time.Time
	// delayed, unless it is nil, collects the tracker's webhooks. Each function sends one.
	delayed []func()
	// sent is the body of the latest launch.
	sent atomic.Pointer[string]
}

// issue is the issue of a world. Each call returns once its webhooks are applied.
type issue interface {
	// Open opens it with a form, which may choose labels and a status.
	Open(by, status string, labels ...string)
	Edit(by, title, body string)
	Label(by, name string)
	Move(by, status string)
	Comment(by, text string)
}

func newWorld(t *testing.T, newIssue func(*world) issue) *world {
	t.Helper()
	w := &world{Bundle: servertest.New(t), t: t, triggers: map[string]string{}, clock: time.Now().Add(-5 * time.Minute).Truncate(time.Second)}
	timing := server.TimingDefault()
	succeed := func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		w.sent.Store(&r.Body)
		if tracker.NameOf(r.BotID) == lasting {
			return w.Launch(ctx, r)
		}
		return trigger.Launched{State: trigger.RunSucceeded}, nil
	}
	replica, err := server.New(server.Params{
		Store: w.Mem, Sealer: w.Sealer, Launcher: servertest.LaunchFunc(succeed), Trackers: http.DefaultTransport,
		Logger: zerolog.New(w.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", Name: "replica", Timing: timing,
	})
	require.NoError(t, err)
	require.NoError(t, replica.Start(t.Context()))
	t.Cleanup(replica.Stop)
	w.URL = "http://" + replica.Addr()
	_, w.admin, err = api.TokenCreate(t.Context(), w.Mem, api.TokenParams{Name: mona, Role: trigger.RoleAdmin})
	require.NoError(t, err)
	for _, board := range []string{"work", "mirror"} {
		w.post("boards", `{"name":%q,"columns":[{"id":"todo"},{"id":"ready"},{"id":"review"},{"id":"done","terminal":true}]}`, board)
	}
	w.post("bots", `{"name":"agent","url":"http://bot.invalid/","reports":true}`)
	w.issue = newIssue(w)
	return w
}

// connect saves the hook, and returns its address.
func (w *world) connect(spec trigger.HookSpec) string {
	board, err := w.Mem.Boards().Get(w.t.Context(), tenantID, "work")
	require.NoError(w.t, err)
	hook := &trigger.Hook{TenantID: tenantID, ID: "tracker", HookSpec: spec, Revision: 1}
	hook.BoardID = board.ID
	hook.Columns = trigger.HookColumns{Open: "todo", Closed: "done"}
	hook.Comments = new(true)
	hook.BotAccounts = []string{planner}
	hook.LinkPullRequests = spec.Provider != "jira"
	hook.Secret, err = w.Sealer.Seal(hook.Owner(), []byte(hookSecret))
	require.NoError(w.t, err)
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
	return w.URL + "/v1/tenants/acme/hooks/tracker"
}

const tickTime = 10 * time.Second

// tick lets tickTime pass on the tracker.
func (w *world) tick() time.Time {
	w.clock = w.clock.Add(tickTime)
	return w.clock
}

// delay makes changes on the tracker, and returns a function that sends their webhooks.
func (w *world) delay(change func()) (send func()) {
	w.delayed = []func(){}
	change()
	webhooks := w.delayed
	w.delayed = nil
	return func() {
		for _, send := range webhooks {
			send()
		}
	}
}

// post makes a call that has to succeed, and waits for its consequences.
func (w *world) post(path, format string, args ...any) servertest.Answer {
	w.t.Helper()
	got := w.Send(w.t, w.admin, http.MethodPost, "/v1/tenants/acme/"+path, "", fmt.Sprintf(format, args...))
	require.Less(w.t, got.Status, 300, "%s: %s", path, got.Body)
	w.settle()
	return got
}

func decode[T any](t *testing.T, a servertest.Answer) (v T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(a.Body), &v))
	return v
}

// trigger saves a trigger with the given JSON fields.
func (w *world) trigger(name, fields string) {
	w.t.Helper()
	w.post("subscriptions", `{"name":%q,%s}`, name, fields)
	saved, err := w.Mem.Subscriptions().Get(w.t.Context(), tenantID, name)
	require.NoError(w.t, err)
	w.triggers[name] = saved.ID
}

// send sends a custom event about the issue's card.
func (w *world) send(kind string) {
	w.t.Helper()
	w.post("events", `{"id":%q,"kind":%q,"card":%q}`, uuid.NewString(), kind, w.card().ID)
}

// card returns the issue's card.
func (w *world) card() *tracker.Card {
	w.t.Helper()
	if w.cardID == "" {
		w.cardID = w.Events(w.t)[0].CardID
	}
	card, err := tracker.CardGet(w.t.Context(), w.Mem, tenantID, w.cardID)
	require.NoError(w.t, err)
	return card
}

// settle waits until all events are matched and no worker has work.
func (w *world) settle() {
	w.t.Helper()
	ctx := w.t.Context()
	idle := func() bool {
		before, _ := w.Mem.HeadGet(ctx, tenantID) // there is none before the first event
		if before != nil && before.Cursor != before.Seq {
			return false
		}
		rows, err := w.Mem.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, Limit: 1000, Fields: []string{"state"}})
		live := slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Live() })
		after, _ := w.Mem.HeadGet(ctx, tenantID)
		return err == nil && !live && (after == nil || before != nil && before.Cursor == after.Seq)
	}
	if !idle() {
		require.Eventually(w.t, idle, servertest.Wait, servertest.Tick)
	}
}

// rows returns the rows of a trigger, without those of its then; all rows if name is empty.
func (w *world) rows(name string) []trigger.Effect {
	w.t.Helper()
	w.settle()
	rows, err := w.Mem.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: w.triggers[name]}, Limit: 1000})
	require.NoError(w.t, err)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return name != "" && row.IsThen() })
}

// latest waits until a trigger has a row and the latest one neither waits nor runs, and returns that.
func (w *world) latest(name string) *trigger.Effect {
	w.t.Helper()
	for end := time.Now().Add(servertest.Wait); time.Now().Before(end); time.Sleep(10 * servertest.Tick) {
		rows := w.rows(name)
		if len(rows) == 0 {
			continue
		}
		// A timer can become due after rows has waited for the workers.
		if last := &rows[len(rows)-1]; last.State != trigger.StateWaiting && !last.State.Live() {
			return last
		}
	}
	require.FailNow(w.t, "the trigger has not fired", "%s: %v", name, w.Kinds(w.t))
	return nil
}

// result returns the reason or the outcome of a trigger's latest row.
func (w *world) result(name string) string {
	w.t.Helper()
	row := w.latest(name)
	return string(row.Reason) + string(row.Outcome)
}
