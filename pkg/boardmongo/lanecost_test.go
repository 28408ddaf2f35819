package boardmongo_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// laneCost counts the commands that name a lane or its rows, the claims among them, and the
// returned documents. Settles are not counted, since the number in one command varies.
type laneCost struct {
	word string // in the lane's name and its rows' ids

	mu                      sync.Mutex
	asked                   map[int64]bool
	commands, claims, found int
}

func (c *laneCost) monitor() *event.CommandMonitor {
	return &event.CommandMonitor{
		Started: func(_ context.Context, e *event.CommandStartedEvent) {
			text := e.Command.String()
			claim := e.CommandName == "update" && strings.Contains(text, "claimed_at")
			settle := e.CommandName == "update" && strings.Contains(text, "trigger_effects") && !claim
			if !strings.Contains(text, c.word) || settle || readsSettlesBack(e) {
				return
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			c.commands++
			c.asked[e.RequestID] = true
			if claim {
				c.claims++
			}
		},
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			c.mu.Lock()
			defer c.mu.Unlock()
			if !c.asked[e.RequestID] {
				return
			}
			if batch, ok := e.Reply.Lookup("cursor", "firstBatch").ArrayOK(); ok {
				values, _ := batch.Values()
				c.found += len(values)
			}
		},
	}
}

// readsSettlesBack reports whether the command is the second half of a settle, which has the rows of all lanes.
func readsSettlesBack(e *event.CommandStartedEvent) bool {
	projection, _ := e.Command.Lookup("projection").DocumentOK()
	elements, _ := projection.Elements()
	var fields []string
	for _, element := range elements {
		fields = append(fields, element.Key())
	}
	return slices.Equal(fields, []string{"tenant_id", "claim_id", "state"})
}

// lanesLauncher never answers for some bots.
type lanesLauncher struct{}

func (lanesLauncher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if strings.Contains(r.Bot.URL, "hangs") {
		<-ctx.Done()
		return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
	}
	return trigger.Launched{}, nil
}

type openSealer struct{}

func (openSealer) Seal(_ string, s []byte) (trigger.Sealed, error) { return trigger.Sealed(s), nil }
func (openSealer) Open(_ string, s trigger.Sealed) ([]byte, error) { return []byte(s), nil }

// seedLane creates a bot with n due rows in its lane, all for one card.
func seedLane(t *testing.T, store *boardmongo.Store, bot string, n int) {
	t.Helper()
	ctx := t.Context()
	require.NoError(t, store.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: bot, BotSpec: trigger.BotSpec{URL: "http://" + bot + ".invalid"}, Secret: "s", Revision: 1}))
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: "acme", ID: "s-" + bot, Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, If: trigger.Conditions{LabelsAll: []string{"bug"}}},
	}))
	const page = 250 // so that no insert times out on a busy machine
	for from := 0; from < n; from += page {
		seedRows(t, store, bot, from, min(page, n-from))
	}
}

// seedRows creates n due rows in a bot's lane, for the events after a seq.
func seedRows(t *testing.T, store *boardmongo.Store, bot string, from, n int) {
	t.Helper()
	ctx, now := t.Context(), store.Now()
	rows := make([]trigger.Effect, n)
	for i := range rows {
		e := trigger.Event{TenantID: "acme", Seq: int64(from + i + 1), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("board:", from+i), Kind: tracker.KindCreated, CardID: "c", After: &tracker.Snapshot{Labels: []string{"bug"}},
		}}
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(e.ID(), "s-"+bot), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot(bot), State: trigger.StatePending,
			NotBefore: now, SubscriptionID: "s-" + bot, BotID: bot, EventSeq: e.Seq, CardID: "c", Event: e, CreatedAt: now, UpdatedAt: now,
		}
	}
	_, err := store.EffectMaterialize(ctx, "acme", rows)
	require.NoError(t, err)
	require.NoError(t, store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "acme", Lane: trigger.LaneBot(bot), Due: now}}))
}

// drainLane runs a worker and gives the healthy lane 8 rows, 12 times. Each time it waits until
// the rows before are done, so that one claim takes all 8. It returns the cost of that lane.
func drainLane(t *testing.T, hanging int) *laneCost {
	t.Helper()
	database := testdb.Store(t).Database().Name()
	store := openStoreAt(t, testdb.URI(t), database, newCommands())
	seedLane(t, store, "hangs", hanging)
	seedLane(t, store, "healthy", 0)
	cost := &laneCost{word: "healthy", asked: make(map[int64]bool)}
	watched, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: database, Monitor: cost.monitor()})
	require.NoError(t, err)
	t.Cleanup(func() { _ = watched.Close(context.WithoutCancel(t.Context())) })
	done := make(chan struct{}, 200)
	relay := &board.Relay{Cards: watched, Log: watched, Heads: watched, Logger: testLog(t), FillTimeout: wait.Deadline}
	board := &engine.Board{Cards: watched, Log: watched, Clock: watched, Relay: relay}
	_, err = board.Change(t.Context(), "acme", "c", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "c", BoardID: "b", ColumnID: "open"}, nil, nil
	})
	require.NoError(t, err)
	w := &engine.EffectWorker{
		Outbox: watched, Lanes: watched, Pauses: watched.Pauses(), Epochs: watched, Clock: watched, Logger: testLog(t), Name: "w", Grace: time.Millisecond,
		Evaluator: &engine.Evaluator{Board: board, Store: watched, Config: watched, Launcher: lanesLauncher{}, Sealer: openSealer{}, Logger: testLog(t)},
		Settled: func(row trigger.Effect, s trigger.Settle) {
			if row.BotID == "healthy" && s.To == trigger.StateDone {
				done <- struct{}{}
			}
		},
	}
	stop := start(t, w)
	for i := range 96 {
		if i%8 == 0 {
			seedRows(t, store, "healthy", i, 8)
			w.Wake()
		}
		select {
		case <-done:
		case <-time.After(wait.Deadline):
			t.Fatalf("%d of 96 healthy rows are done", i)
		}
	}
	stop()
	return cost
}

// Claims of a healthy lane cost the same whether or not another lane has 10,000 rows for a bot
// that never answers.
func TestW9_AHangingLaneCostsItsNeighbourNothing(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	alone, beside := drainLane(t, 0), drainLane(t, 10_000)
	for name, c := range map[string]*laneCost{"alone": alone, "beside 10,000 rows that hang": beside} {
		t.Logf("%s: %d commands, %d claims, %d documents", name, c.commands, c.claims, c.found)
	}
	require.LessOrEqual(t, float64(beside.commands), 1.25*float64(alone.commands))
	require.LessOrEqual(t, float64(beside.found), 1.25*float64(alone.found))
	require.Less(t, alone.commands, 150, "the rows of one claim share what they look up")
}
