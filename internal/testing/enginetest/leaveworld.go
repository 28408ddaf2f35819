package enginetest

import (
	"cmp"
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// remote is a bot that records the launches and stop requests that it gets.
type remote struct {
	mu              sync.Mutex
	Launched, Stops []string
	// respond, if set, gives the result of a launch.
	respond func() error
}

func (b *remote) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	b.mu.Lock()
	b.Launched = append(b.Launched, trigger.ShortID(keyByID(r)))
	respond := b.respond
	b.mu.Unlock()
	if respond == nil {
		return trigger.Launched{}, nil
	}
	return trigger.Launched{}, respond()
}

func (b *remote) Stop(_ context.Context, r trigger.LaunchRequest) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Stops = append(b.Stops, trigger.ShortID(keyByID(r)))
	return nil
}

// LeaveWorld is a replica with a board, the card c1, and a bot that reports and has a stop URL.
type LeaveWorld struct {
	*Replica
	T      *testing.T
	Remote *remote
}

// InLeaveWorld runs a scenario as a parallel subtest, in virtual time.
func InLeaveWorld(t *testing.T, name string, scenario func(t *testing.T, w *LeaveWorld), bot ...func(*trigger.BotSpec)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			w := &LeaveWorld{T: t, Remote: &remote{}}
			w.Replica = w.Another(boardmem.New())
			require.NoError(t, w.Store.Boards().Save(t.Context(), WorkBoard()))
			w.ReportingBot(t, "bot", append([]func(*trigger.BotSpec){func(s *trigger.BotSpec) { s.StopURL = "http://bot.invalid/stop" }}, bot...)...)
			w.CreateCard(t, Tenant, "c1", "go")
			scenario(t, w)
		})
	})
}

// Another returns a new replica on a store, with the same bot.
func (w *LeaveWorld) Another(store trigger.Store) *Replica {
	r := NewReplica(store, "r1", w.Remote.Launch)
	r.Runs.Launcher = w.Remote
	return r
}

// onReady saves the trigger "s" for the column "ready".
func (w *LeaveWorld) onReady(policy trigger.OnLeave, with ...func(*trigger.Subscription)) {
	w.T.Helper()
	w.Subscribe(w.T, Tenant, "s", "bot", "go", append([]func(*trigger.Subscription){func(s *trigger.Subscription) {
		s.On = trigger.EventFilter{BoardID: "b1", To: "ready"}
		s.OnLeave = policy
	}}, with...)...)
}

// Begin starts the replica and a run for c1.
func (w *LeaveWorld) Begin(policy trigger.OnLeave, with ...func(*trigger.Subscription)) (stop func()) {
	w.T.Helper()
	w.onReady(policy, with...)
	stop = w.StartAll(w.T)
	w.Move("ready")
	w.RequireLaunches("running")
	return stop
}

// Move drags c1 through the columns, without time for the engine in between.
func (w *LeaveWorld) Move(columns ...string) {
	w.T.Helper()
	for _, column := range columns {
		w.Change(w.T, Tenant, "c1", EditBy(Mona, tracker.Edit{Column: column}))
	}
}

// Launches returns the rows that launch a bot.
func (w *LeaveWorld) Launches() (rows []trigger.Effect) {
	for _, row := range w.Rows(w.T, Tenant) {
		if row.Kind.Launches() {
			rows = append(rows, row)
		}
	}
	return rows
}

// First returns the first launch.
func (w *LeaveWorld) First() *trigger.Effect { return &w.Launches()[0] }

// RequireLaunches checks the launches after a while, each by its outcome, reason or state.
func (w *LeaveWorld) RequireLaunches(want ...string) {
	w.T.Helper()
	Pass(30 * time.Second)
	var got []string
	for _, row := range w.Launches() {
		state := cmp.Or(string(row.Outcome), string(row.Reason), string(row.State))
		if row.State == trigger.StateRunning && row.Stopping() {
			state = "stopping"
		}
		got = append(got, state)
	}
	require.Equal(w.T, want, got)
}

// keyByID returns a launch's id with its generation, which unlike its key is the same in every test run.
func keyByID(r trigger.LaunchRequest) string {
	return (&trigger.Effect{ID: r.EffectID, Generation: r.Generation}).IdempotencyKey()
}
