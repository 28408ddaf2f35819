package enginetest

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// LauncherFunc responds to launches. It is called for each attempt.
type LauncherFunc func(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error)

func (f LauncherFunc) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	return f(ctx, r)
}

// Replica is one engine on a store. Its loops run after start.
type Replica struct {
	*engine.Engine
	Dead *ops.DeadLetters

	Store trigger.Store
	log   *bytes.Buffer
}

// Virtual runs a scenario in virtual time, on a replica with a store of its own.
func Virtual(t *testing.T, launch LauncherFunc, scenario func(t *testing.T, r *Replica)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { scenario(t, NewReplica(boardmem.New(), "r1", launch)) })
}

// NewReplica wires an engine on a store. Fields may be changed before start.
func NewReplica(store trigger.Store, name string, launch LauncherFunc) *Replica {
	r := &Replica{Store: store, log: new(bytes.Buffer)}
	log := zerolog.New(zerolog.SyncWriter(r.log))
	r.Engine = engine.New(engine.Params{Store: store, Launcher: launch, Sealer: plainSealer{}, Logger: log, Name: name})
	r.Dead = ops.NewDeadLetters(store, r.Board, log)
	r.Dead.Wake = r.Worker.Wake
	return r
}

// StartCore starts the loops that turn events into launches, without the janitors.
// They end with the test, or with the returned stop.
func (r *Replica) StartCore(t *testing.T) (stop func()) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	require.NoError(t, r.Tail.Start(ctx))
	require.NoError(t, r.Worker.Start(ctx))
	require.NoError(t, r.Lanes.Start(ctx))
	stop = func() {
		r.Worker.Stop()
		r.Lanes.Stop()
		r.Tail.Stop()
	}
	t.Cleanup(stop)
	return stop
}

// Bot creates a bot of the tenant.
func (r *Replica) Bot(t *testing.T, tenantID, id string) {
	t.Helper()
	require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: tenantID, ID: id, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/" + id, Replay: trigger.ReplaySafe, RetryFor: "0"}, Secret: "s", Revision: 1,
	}))
}

// Subscribe makes an enabled subscription of the tenant to cards that come to
// carry the label.
func (r *Replica) Subscribe(t *testing.T, tenantID, id, bot, label string, with ...func(*trigger.Subscription)) {
	t.Helper()
	s := &trigger.Subscription{
		TenantID: tenantID, ID: id, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, If: trigger.Conditions{LabelsAll: []string{label}}},
	}
	for _, f := range with {
		f(s)
	}
	require.NoError(t, match.Validate(s))
	require.NoError(t, r.Store.Subscriptions().Save(t.Context(), s))
}

// Change changes a card and relays what it emitted.
func (r *Replica) Change(t *testing.T, tenantID, card string, f tracker.Changer) tracker.Changed {
	t.Helper()
	changed, err := r.Board.Change(t.Context(), tenantID, card, f)
	require.NoError(t, err)
	_, err = r.Board.Relay.Card(t.Context(), tenantID, card)
	require.NoError(t, err)
	return changed
}

// CreateCard creates a card in the column "open".
func (r *Replica) CreateCard(t *testing.T, tenantID, id string, labels ...string) {
	t.Helper()
	r.Change(t, tenantID, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "Card " + id, Labels: labels},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona, ToColumn: "open"}, nil
	})
}

// Drain handles all that is in the tenant's log.
func (r *Replica) Drain(t *testing.T, tenantID string) {
	t.Helper()
	for {
		d, err := r.Tail.Drain(t.Context(), tenantID)
		require.NoError(t, err)
		if !d.More && !d.Moved {
			return
		}
	}
}

// Rows returns the tenant's first 1,000 rows.
func (r *Replica) Rows(t *testing.T, tenantID string) []trigger.Effect {
	t.Helper()
	rows, err := r.Store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1000})
	require.NoError(t, err)
	return rows
}

// Pass lets virtual time pass, and then all goroutines come to rest: what they
// wrote may be read.
func Pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// ErrBusy is the response of a bot that asks for a retry in five seconds.
var ErrBusy = &trigger.LaunchError{Message: "bot.example answered 429", Status: 429, Definite: true, Busy: true, RetryAfter: 5 * time.Second}

// Patient makes the loops poll rarely, so that virtual days pass quickly.
func (r *Replica) Patient() *Replica {
	r.Worker.Poll, r.Tail.Poll = 10*time.Second, 10*time.Second
	return r
}

// StartAll starts all loops of the replica that runs need.
func (r *Replica) StartAll(t *testing.T) (stop func()) {
	t.Helper()
	end := r.Patient().StartCore(t)
	require.NoError(t, r.Announcer.Start(context.WithoutCancel(t.Context())))
	t.Cleanup(r.Announcer.Stop)
	return func() {
		r.Announcer.Stop()
		end()
	}
}

// AcceptsAll is a bot that accepts every launch.
func AcceptsAll(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{RunID: "run-1"}, nil
}

// StartScheduler starts the scheduler, which ends with the test or with stop.
func (r *Replica) StartScheduler(t *testing.T) (stop func()) {
	t.Helper()
	require.NoError(t, r.Scheduler.Start(context.WithoutCancel(t.Context())))
	t.Cleanup(r.Scheduler.Stop)
	return r.Scheduler.Stop
}
