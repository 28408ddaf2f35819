package resilience

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const tenant = enginetest.Tenant

// backfillTime is enough to start the timers of existing cards.
const backfillTime = 5 * time.Second

// labels are those of the triggers that launch a bot of the same name.
var labels = []string{"plain", "ordered", "limited", "paced", "busy", "timed"}

// work gives each kind of task something to do. It runs in virtual time.
type work struct {
	// people has no loops, and no faults.
	people *enginetest.Replica
	log    logBuffer
	// beforeLaunch may be set before the first replica starts.
	beforeLaunch func()

	mu       sync.Mutex
	accepted map[string]int // by the launch's key
	wasBusy  bool
}

func newWork(t *testing.T) *work {
	t.Helper()
	p := enginetest.NewReplica(boardmem.New(), "people", nil)
	require.NoError(t, p.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: tenant, Revision: 1}))
	bots := map[string]trigger.BotSpec{"limited": {Reports: true, RunningMax: 100}, "paced": {Rate: "5/s"}}
	triggers := map[string]func(*trigger.Subscription){
		"ordered": func(s *trigger.Subscription) { s.Order = trigger.OrderTrigger },
		"timed":   func(s *trigger.Subscription) { s.For = "10s" },
	}
	for _, id := range labels {
		spec := bots[id]
		spec.URL = "http://bot.invalid/" + id
		require.NoError(t, p.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: tenant, ID: id, BotSpec: spec, Secret: "s", Revision: 1}))
		p.Subscribe(t, tenant, id, id, id, func(s *trigger.Subscription) {
			if edit := triggers[id]; edit != nil {
				edit(s)
			}
			s.Revision = 0 // Edited counts it
			s.Edited(p.Store.Now())
		})
	}
	p.Subscribe(t, tenant, "action", "", "plain", func(s *trigger.Subscription) { s.Do = &trigger.CardAction{AddLabels: []string{"seen"}} })
	return &work{people: p, accepted: make(map[string]int)}
}

// Launch implements trigger.Launcher.
func (w *work) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if w.beforeLaunch != nil {
		w.beforeLaunch()
	}
	time.Sleep(5 * time.Millisecond)
	w.mu.Lock()
	defer w.mu.Unlock()
	if strings.HasSuffix(r.Bot.URL, "/busy") && !w.wasBusy {
		w.wasBusy = true
		return trigger.Launched{}, enginetest.ErrBusy
	}
	w.accepted[r.Key]++
	return trigger.Launched{}, nil
}

// Seal implements trigger.Sealer.
func (*work) Seal(_ string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(secret), nil
}

// Open implements trigger.Sealer.
func (*work) Open(_ string, sealed trigger.Sealed) ([]byte, error) { return []byte(sealed), nil }

// start starts a whole engine, which ends with the test.
func (w *work) start(t *testing.T, name string, store trigger.Store, meters engine.WorkerMeters) *engine.Engine {
	t.Helper()
	e := engine.New(engine.Params{Store: store, Launcher: w, Sealer: w, Logger: zerolog.New(&w.log).Level(zerolog.WarnLevel), Name: name, Meters: meters})
	require.NoError(t, e.Start(t.Context()))
	t.Cleanup(e.Stop)
	return e
}

// addCard creates a card that fires each trigger. Unless relayed is set, its writer dies before it logs the event.
func (w *work) addCard(t *testing.T, n int, relayed bool) {
	t.Helper()
	id := fmt.Sprint("c", n)
	_, err := w.people.Board.Change(t.Context(), tenant, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: id, Labels: slices.Sorted(slices.Values(labels))},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, ToColumn: "open"}, nil
	})
	require.NoError(t, err)
	if relayed {
		_, err = w.people.Board.Relay.Card(t.Context(), tenant, id)
		require.NoError(t, err)
	}
}

// unfinished says what is left of the work for so many cards.
func (w *work) unfinished(t *testing.T, cards int) string {
	t.Helper()
	rows := w.people.Rows(t, tenant)
	acted := 0 // the timer's backfill can add a row that ends without a launch
	for i := range rows {
		switch row := &rows[i]; {
		case row.State == trigger.StateRunning, row.Outcome.Launched(), row.Outcome == trigger.OutcomeApplied:
			acted++
		case !row.State.Over():
			return fmt.Sprintf("%s is %s until %s", row.ID, row.State, row.NotBefore)
		}
	}
	if want := cards * (len(labels) + 1); acted != want {
		return fmt.Sprintf("%d rows of %d have acted", acted, want)
	}
	return ""
}

// requireDone waits for the end of the work, and checks that each launch and action has happened once.
func (w *work) requireDone(t *testing.T, cards int, within time.Duration, replicas ...*engine.Engine) {
	t.Helper()
	for end := time.Now().Add(within); w.unfinished(t, cards) != "" && time.Now().Before(end); {
		enginetest.Pass(time.Second)
	}
	require.Empty(t, w.unfinished(t, cards), "%s", &w.log)
	enginetest.Pass(5 * time.Second)
	w.mu.Lock()
	requests := slices.Collect(maps.Values(w.accepted))
	w.mu.Unlock()
	require.Equal(t, slices.Repeat([]int{1}, cards*len(labels)), requests, "the requests for each launch")
	for n := range cards {
		card, err := tracker.CardGet(t.Context(), w.people.Store, tenant, fmt.Sprint("c", n))
		require.NoError(t, err)
		require.Contains(t, card.Labels, "seen")
	}
	for _, e := range replicas {
		g := e.Worker.Gauges()
		require.Zero(t, g.Busy+g.Queued+g.Waiting, "the worker still holds %+v", g)
	}
}

// logBuffer is a log that is safe for concurrent use.
type logBuffer struct {
	mu    sync.Mutex
	lines bytes.Buffer
}

func (b *logBuffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lines.Write(line)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lines.String()
}
