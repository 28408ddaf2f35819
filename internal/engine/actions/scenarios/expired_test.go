package scenarios_test

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// afterRetention is a clock on which all events so far are past their retention.
type afterRetention struct{ trigger.Clock }

func (c afterRetention) Now() time.Time {
	return c.Clock.Now().Add(maintenance.EventRetentionDefault + time.Hour)
}

// expire lets the janitor remove all events, and no rows.
func (w *appWorld) expire(keys ...string) {
	w.t.Helper()
	ctx := w.t.Context()
	janitor := func() *maintenance.Janitor {
		return &maintenance.Janitor{Cards: w.Store, Log: w.Store, Heads: w.Store, Outbox: w.Store, Clock: afterRetention{w.Store}, Rows: 10 * maintenance.EventRetentionDefault}
	}
	wait.Until(w.t, "the log to be empty", func() bool {
		for _, key := range keys {
			_, err := w.Board.Relay.Card(ctx, tenant, tracker.KeyedCardID(key))
			require.NoError(w.t, err)
		}
		w.Drain(w.t, tenant)
		require.NoError(w.t, janitor().Clean(ctx))
		left, err := w.Store.EventRefs(ctx, tenant, 0, 1000, 1)
		require.NoError(w.t, err)
		return len(left) == 0
	})
}

func TestA3_MissingHistoryIsNoPermission(t *testing.T) {
	t.Parallel()
	const (
		setsDue = "do: {due: 2027-05-05, add_labels: [seen]}"
		onEvent = "name: rule, on: {board: work, to: doing}, "
		onTimer = onEvent + "for: 1s, "
	)
	otherDate := tracker.CardChange{Actor: "mona", Due: new("2030-01-01")}
	begin := func(w *appWorld, rule string) {
		w.rules(rule)
		w.PauseSub(w.t, w.subID("rule"))
		w.create("T-1", "old")
	}
	resumeToDate := func(w *appWorld, want string) {
		w.ResumeSub(w.t, w.subID("rule"))
		w.settle()
		assert.Equal(w.t, want, w.card("T-1").Due)
		assert.Contains(w.t, w.card("T-1").Labels, "seen")
	}
	appStories{
		"each value that differs stays": func(t *testing.T, w *appWorld) {
			begin(w, onEvent+"do: {move: done, due: 2027-05-05, add_labels: [old, seen], remove_labels: [new], unassign: [ann], lock: false}")
			w.send("T-1", tracker.CardChange{Actor: "mona", Move: "todo", Due: otherDate.Due, RemoveLabels: []string{"old"}, AddLabels: []string{"new"}, Assign: []string{"ann"}})
			w.Change(t, tenant, w.card("T-1").ID, enginetest.EditBy(enginetest.Mona, tracker.Edit{Lock: new(true)}))
			w.expire("T-1")
			steps := w.planned()
			require.Len(t, steps, 1)
			assert.Equal(t, []string{"seen"}, steps[0].AddLabels)
			assert.Empty(t, steps[0].Due)
			resumeToDate(w, "2030-01-01")
			card := w.card("T-1")
			assert.Equal(t, []string{"new", "seen"}, card.Labels)
			assert.Equal(t, []string{"ann"}, card.Assignees)
			assert.Equal(t, "todo", card.ColumnID)
			assert.True(t, card.Locked)
		},
		"later events explain nothing earlier": func(_ *testing.T, w *appWorld) {
			begin(w, onEvent+setsDue)
			w.send("T-1", otherDate)
			w.expire("T-1")
			w.send("T-1", tracker.CardChange{Actor: "mona", Comment: "Hello"})
			resumeToDate(w, "2030-01-01")
		},
		"a bot's known change doesn't win": func(_ *testing.T, w *appWorld) {
			begin(w, onEvent+setsDue)
			w.expire("T-1")
			w.send("T-1", tracker.CardChange{Actor: "bot:sync", Due: otherDate.Due})
			resumeToDate(w, "2027-05-05")
		},
		"a rerun acts": func(t *testing.T, w *appWorld) {
			w.rules(onEvent + setsDue)
			w.create("T-1")
			row := w.settle()[0]
			w.send("T-1", otherDate)
			w.expire("T-1")
			_, err := w.Dead.Decide(t.Context(), trigger.Decision{TenantID: tenant, EffectID: row.ID, Action: trigger.ActionRerun, By: "mona"})
			require.NoError(t, err)
			w.settle()
			assert.Equal(t, "2027-05-05", w.card("T-1").Due)
		},
		"a timer's start has expired": func(_ *testing.T, w *appWorld) {
			begin(w, onTimer+setsDue)
			w.send("T-1", otherDate)
			w.expire("T-1")
			w.settle()
			resumeToDate(w, "2027-05-05")
		},
		"a timer has all events since it was due": func(_ *testing.T, w *appWorld) {
			begin(w, onTimer+setsDue)
			w.send("T-1", otherDate)
			w.expire("T-1")
			w.send("T-2", tracker.CardChange{Create: &tracker.CardContent{Board: "side", Column: "todo"}})
			w.settle()
			w.send("T-1", tracker.CardChange{Actor: "mona", Comment: "Hello"})
			resumeToDate(w, "2027-05-05")
		},
		"the events since a timer was due have expired": func(_ *testing.T, w *appWorld) {
			begin(w, onTimer+setsDue)
			w.settle()
			w.send("T-1", otherDate)
			w.expire("T-1")
			resumeToDate(w, "2030-01-01")
		},
	}.playOnBothStores(t)
}

func TestA3_AChangeWinsBehindManyEvents(t *testing.T) {
	t.Parallel()
	w := newAppWorld(t, boardmem.New())
	w.rules("name: rule, on: {board: work, to: doing}, do: {due: 2027-05-05, remove_labels: [bot]}")
	w.create("T-1")
	w.send("T-1", tracker.CardChange{Actor: "bot:sync", AddLabels: []string{"bot"}})
	w.send("T-1", tracker.CardChange{Actor: "mona", Due: new("2030-01-01")})
	for n := range 210 {
		w.Change(t, tenant, w.card("T-1").ID, enginetest.EditBy(enginetest.Mona, tracker.Edit{Comment: &tracker.Comment{ID: strconv.Itoa(n), Body: "Hello"}}))
	}
	w.settle()
	assert.Equal(t, "2030-01-01", w.card("T-1").Due)
	assert.Empty(t, w.card("T-1").Labels)
}

// bodyCounter counts the bytes of the bodies in the histories that are read.
type bodyCounter struct {
	*boardmem.Store
	bytes atomic.Int64
}

func (s *bodyCounter) EventListByCard(ctx context.Context, tenantID, cardID string, before int64, limit int) ([]trigger.Event, error) {
	events, err := s.Store.EventListByCard(ctx, tenantID, cardID, before, limit)
	for i := range events {
		if body := events[i].Body; body != nil {
			s.bytes.Add(int64(len(*body)))
		}
	}
	return events, err
}

func TestA3_ALongHistoryIsReadWithoutItsBodies(t *testing.T) {
	t.Parallel()
	store := &bodyCounter{Store: boardmem.New()}
	w := newAppWorld(t, store)
	w.rules("name: rule, on: {board: work, to: doing}, do: {due: 2027-05-05}")
	w.create("T-1")
	w.send("T-1", tracker.CardChange{Actor: "mona", Due: new("2030-01-01")})
	for n := range 210 {
		w.send("T-1", tracker.CardChange{Actor: "mona", Body: new(strconv.Itoa(n))})
	}
	w.settle()
	assert.Equal(t, "2030-01-01", w.card("T-1").Due)
	assert.Zero(t, store.bytes.Load())
}
