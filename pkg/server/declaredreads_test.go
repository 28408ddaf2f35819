package server

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// reads counts some commands, and the documents and bytes of their replies.
type reads struct{ commands, documents, bytes int }

// readMeter counts the commands that name the tenant, and those that continue a cursor.
type readMeter struct {
	mu      sync.Mutex
	started map[int64]bool // by request id
	sum     reads
}

func (m *readMeter) start(_ context.Context, e *event.CommandStartedEvent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e.CommandName == "getMore" || bytes.Contains(e.Command, []byte("counted")) {
		m.started[e.RequestID] = true
	}
}

func (m *readMeter) succeed(_ context.Context, e *event.CommandSucceededEvent) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.started[e.RequestID] {
		return
	}
	delete(m.started, e.RequestID)
	m.sum.commands++
	m.sum.bytes += len(e.Reply)
	for _, field := range []string{"firstBatch", "nextBatch"} {
		batch, _ := e.Reply.Lookup("cursor", field).ArrayOK()
		documents, _ := batch.Values()
		m.sum.documents += len(documents)
	}
}

func (m *readMeter) take() reads {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum := m.sum
	m.sum = reads{}
	return sum
}

// countedRules has a trigger for each part of the engine that reads boards.
const countedRules = `
tenants:
  - id: counted
    triggers:
      - {name: assign, on: {board: work, to: doing}, do: {assign: [u1], add_labels: [high]}}
      - {name: idle, on: {board: work}, if: {columns: [doing]}, idle: 1s, do: {comment: Idle}}
      - {name: for, on: {board: work, to: doing}, for: 1s, do: {comment: Waiting}}
      - {name: launch, on: {board: work, to: doing}, bot: bot, on_leave: stop, wait_for_blockers: true}
      - {name: finished, when: card.finished, do: {comment: Finished}}
`

// countedTenant is a tenant on a replica whose commands are counted. Those of store are not.
type countedTenant struct {
	*bundle
	t     *testing.T
	store *boardmongo.Store
	meter *readMeter
	token string
}

func startCountedTenant(t *testing.T, boards, people int) *countedTenant {
	t.Helper()
	ctx := t.Context()
	c := &countedTenant{t: t, store: testdb.Store(t), meter: &readMeter{started: make(map[int64]bool)}}
	require.NoError(t, c.store.Tenants().Save(ctx, &trigger.Tenant{ID: "counted", Revision: 1}))
	require.NoError(t, c.store.Bots().Save(ctx, &trigger.Bot{TenantID: "counted", ID: "bot", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/"}}))
	work := tracker.BoardChange{
		Board: "work", Version: 1, Columns: []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "done", Terminal: true}},
		Labels: []tracker.BoardLabel{{ID: "high", Group: "Priority"}, {ID: "low", Group: "Priority"}},
	}
	for i := range people {
		work.People = append(work.People, tracker.BoardPerson{ID: "u" + strconv.Itoa(i), Name: "Person " + strconv.Itoa(i)})
	}
	cards := engine.NewBoard(c.store, zerolog.Nop())
	_, err := engine.ApplyBoardChange(ctx, c.store, cards, "counted", work)
	require.NoError(t, err)
	for i := 1; i < boards; i++ {
		_, err := engine.ApplyBoardChange(ctx, c.store, cards, "counted", tracker.BoardChange{Board: "b" + strconv.Itoa(i), Version: 1, Columns: work.Columns})
		require.NoError(t, err)
	}
	file, err := apply.Parse("rules", []byte(countedRules))
	require.NoError(t, err)
	_, err = apply.Apply(ctx, file, apply.Params{Store: c.store, Clock: c.store})
	require.NoError(t, err)
	_, c.token, err = api.TokenCreate(ctx, c.store, api.TokenParams{Name: "test", Role: trigger.RoleEditor, TenantID: "counted"})
	require.NoError(t, err)

	monitor := &event.CommandMonitor{Started: c.meter.start, Succeeded: c.meter.succeed}
	observed, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: c.store.Database().Name(), Monitor: monitor})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, observed.Close(context.WithoutCancel(ctx))) })
	c.bundle = start(t, func(_ *bundle, p *Params) {
		p.Store = observed
		p.Launcher = enginetest.LauncherFunc(enginetest.AcceptsAll)
		p.Settled = nil
	})
	c.server.engine.Fleet.Stop() // its periodic health check lists the boards
	return c
}

// change sends a card's change.
func (c *countedTenant) change(key string, version int, fields string) {
	c.t.Helper()
	body := fmt.Sprintf(`{"key":%q,"version":%d,"actor":"mona",%s}`, key, version, fields)
	as[struct{}](c.t, http.StatusOK, c.send(c.t, c.token, "POST", "/v1/tenants/counted/card-changes", "", body))
}

// awaitFired waits until so many rows of a card have acted or launched, and their events are matched.
func (c *countedTenant) awaitFired(key string, want int) {
	c.t.Helper()
	query := trigger.EffectQuery{TenantID: "counted", CardIDs: []string{tracker.KeyedCardID(key)}, Limit: 100}
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		rows, err := c.store.EffectList(c.t.Context(), query)
		require.NoError(t, err)
		fired := 0
		var results []string
		for i := range rows {
			results = append(results, rows[i].SubscriptionID+": "+wording.Of(&rows[i]).Text)
			if rows[i].Outcome == trigger.OutcomeApplied || rows[i].Outcome == trigger.OutcomeLaunched {
				fired++
			}
		}
		require.Equal(t, want, fired, results)
	}, servertest.Wait, 10*servertest.Tick)
	awaitQuiet(c.t, c.store, tracker.KeyedCardID(key))
}

// readsOfThreeMoves returns the least that three moves read, with all that they fire. The first round fills the caches.
func (c *countedTenant) readsOfThreeMoves() (least reads) {
	for round := range 2 {
		blocker := "blocker-" + strconv.Itoa(round)
		card := "card-" + strconv.Itoa(round)
		c.change(blocker, 1, `"create":{"board":"work","column":"todo"}`)
		c.change(card, 1, `"create":{"board":"work","column":"todo","labels":["low"],"blocked_by":["key:`+blocker+`"]}`)
		awaitQuiet(c.t, c.store, tracker.KeyedCardID(card))
		c.meter.take()
		c.change(card, 2, `"move":"doing"`)
		c.awaitFired(card, 3)
		c.change(blocker, 2, `"move":"done"`)
		c.awaitFired(blocker, 1)
		c.awaitFired(card, 4)
		c.change(card, 3, `"move":"done"`)
		c.awaitFired(card, 5)
		if got := c.meter.take(); round == 0 || got.bytes < least.bytes {
			least = got
		}
	}
	return least
}

// The figures vary a little with the batches. One list of the boards, or one read of the people, multiplies them.
func TestACardChangeReadsNoMoreInATenantWithManyBoards(t *testing.T) { //nolint:tparallel // the comparison waits for the group of measurements
	testdb.URI(t) // without a database, this skips the comparison too
	t.Parallel()
	var small, large reads
	t.Run("measure", func(t *testing.T) {
		t.Run("one small board", func(t *testing.T) {
			t.Parallel()
			small = startCountedTenant(t, 1, 2).readsOfThreeMoves()
		})
		t.Run("many boards and people", func(t *testing.T) {
			t.Parallel()
			large = startCountedTenant(t, tracker.DeclaredBoardsMax, tracker.BoardPeopleMax).readsOfThreeMoves()
		})
	})
	t.Logf("one small board: %+v; many boards and people: %+v", small, large)
	require.NotZero(t, small.documents)
	assert.LessOrEqual(t, large.commands, small.commands*3/2)
	assert.LessOrEqual(t, large.documents, small.documents*3/2)
	assert.LessOrEqual(t, large.bytes, small.bytes*3/2)
}
