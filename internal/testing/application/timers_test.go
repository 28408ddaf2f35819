package application

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const (
	// catchUp is how long a new replica leaves overdue timers alone.
	catchUp = 30 * time.Second

	closeIdle = "  - {name: close, on: {board: work, to: todo}, idle: 30s, do: {move: done, comment: Closed.}}\n"
	pager     = "  - {name: page, on: {board: work, to: ready}, for: 30s, bot: agent}\n"
)

func (s *site) column(key string) string {
	s.t.Helper()
	return decode[api.Card](s.t, s.call("GET cards/key:"+key, "")).Column
}

// awaitingChanges returns the keys of the cards whose launches the API shows with that cause.
func (s *site) awaitingChanges() (keys []string) {
	s.t.Helper()
	for key := range s.keyedCards() {
		for _, e := range decode[api.CardDetail](s.t, s.call("GET cards/key:"+key, "")).Effects {
			code := string(e.Reason)
			if e.WaitsFor != nil {
				code = e.WaitsFor.Code
			}
			if code == string(waitcause.CardChanges) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// paged returns the keys of the cards for which the agent was launched.
func (w *world) paged() (keys []string) {
	w.t.Helper()
	for _, body := range w.agentLaunches() {
		keys = append(keys, decode[trigger.LaunchBody](w.t, body).Card.Key)
	}
	return keys
}

func TestW17_TimersWaitForTheChangesOfAnOutage(t *testing.T) {
	virtual(t, closeIdle+pager, func(t *testing.T, w *world) {
		for _, key := range []string{"active", "quiet"} {
			w.send(change{Key: key, Create: newCard("todo")})
		}
		for _, key := range []string{"left", "returned", "elsewhere", "labeled", "repeated"} {
			w.send(change{Key: key, Create: newCard("ready")})
		}
		time.Sleep(moment)
		w.stop()
		w.commit(change{Key: "active", Comment: "Still working on it."})
		w.commit(change{Key: "left", Move: "review"})
		w.commit(change{Key: "returned", Move: "review"})
		w.commit(change{Key: "returned", Move: "ready"})
		w.commit(change{Key: "elsewhere", Board: "side"})
		w.commit(change{Key: "labeled", AddLabels: []string{"bug"}})
		w.enqueue(committed{change: change{Key: "repeated", Version: 1}, rejected: true})
		time.Sleep(40 * time.Second)
		w.start()
		time.Sleep(catchUp + 2*moment)
		assert.ElementsMatch(t, []string{"active", "left", "returned", "elsewhere", "labeled"}, w.awaitingChanges())
		assert.Equal(t, []string{"repeated"}, w.paged())
		assert.Equal(t, "done", w.column("quiet"))

		w.deliver(6)
		time.Sleep(2 * moment)
		assert.Equal(t, []string{"repeated", "labeled"}, w.paged())
		assert.Equal(t, "todo", w.column("active"))
		time.Sleep(30 * time.Second)
		assert.Equal(t, []string{"repeated", "labeled", "returned"}, w.paged())
		assert.Equal(t, "done", w.column("active"))
	})
}

func TestW17_TimersCountFromAnImportThatDiscardsChanges(t *testing.T) {
	virtual(t, closeIdle+pager, func(t *testing.T, w *world) {
		w.send(change{Key: "active", Create: newCard("todo")})
		w.send(change{Key: "returned", Create: newCard("ready")})
		time.Sleep(moment)
		w.enqueue(committed{change: w.app.commit(change{Key: "active", Comment: "Still working on it."}), rejected: true})
		w.enqueue(committed{change: w.app.commit(change{Key: "returned", Move: "review"}), rejected: true})
		w.commit(change{Key: "returned", Move: "ready"})
		time.Sleep(time.Minute)
		w.send(change{Key: "active", Import: newCard("todo")})
		w.send(change{Key: "returned", Import: newCard("ready")})
		for range 3 {
			w.dequeue(0)
		}
		time.Sleep(28 * time.Second)
		assert.Empty(t, w.paged())
		assert.Equal(t, "todo", w.column("active"))
		time.Sleep(10 * time.Second)
		assert.Equal(t, []string{"returned"}, w.paged())
		assert.Equal(t, "done", w.column("active"))
	})
}

func TestW17_LaterChangesStarveNoTimer(t *testing.T) {
	virtual(t, pager, func(t *testing.T, w *world) {
		w.send(change{Key: "busy", Create: newCard("ready")})
		w.commit(change{Key: "busy"})
		for range 45 { // the outbox is never empty
			w.commit(change{Key: "busy"})
			w.deliver(1)
			time.Sleep(time.Second)
		}
		assert.Equal(t, []string{"busy"}, w.paged())
	})
}

func TestW17_ACorrectedVersionIsAwaitedToo(t *testing.T) {
	virtual(t, pager, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("ready")})
		w.enqueue(committed{change: w.app.commit(change{Key: "T-1", Move: "todo"}), rejected: true, unversioned: true})
		time.Sleep(time.Minute)
		w.resubmit()
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"T-1"}, w.awaitingChanges())
		w.dequeue(0) // an operator deletes it
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"T-1"}, w.paged())
	})
}

// The second change is made after the timer was first found due, but before the first change lets it be due again.
func TestW17_APostponedIdleTimerLooksAtTheOutboxAgain(t *testing.T) {
	virtual(t, closeIdle, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo")})
		w.commit(change{Key: "T-1", Comment: "One."})
		time.Sleep(40 * time.Second)
		w.commit(change{Key: "T-1", Comment: "Two."})
		w.deliver(1)
		w.stop() // so that no replica postpones the row
		time.Sleep(time.Minute)
		w.start()
		time.Sleep(catchUp + 2*moment)
		assert.Equal(t, []string{"T-1"}, w.awaitingChanges())
	})
}

func TestW17_ADelayedTimerLooksAtTheOutboxAgain(t *testing.T) {
	virtual(t, closeIdle, func(t *testing.T, w *world) {
		w.call("POST subscriptions/close/pause", "{}")
		w.send(change{Key: "T-1", Create: newCard("todo")})
		time.Sleep(time.Minute)
		w.commit(change{Key: "T-1", Comment: "Still working on it."})
		w.call("POST subscriptions/close/resume", "{}")
		time.Sleep(moment)
		assert.Equal(t, []string{"T-1"}, w.awaitingChanges())
		w.deliver(1)
		time.Sleep(2 * moment)
		assert.Equal(t, "todo", w.column("T-1"))
		time.Sleep(30 * time.Second)
		assert.Equal(t, "done", w.column("T-1"))
	})
}

func TestW17_ASweepPostponesACardWithChanges(t *testing.T) {
	const sweep = "  - {name: sweep, on: {board: work, schedule: '* * * * *'}, if: {labels_none: [pinned]}, bot: agent}\n"
	virtual(t, sweep, func(t *testing.T, w *world) {
		for _, key := range []string{"pinned", "assigned", "plain"} {
			w.send(change{Key: key, Create: newCard("todo")})
		}
		w.commit(change{Key: "pinned", AddLabels: []string{"pinned"}})
		w.commit(change{Key: "assigned", Assign: []string{"u2"}})
		time.Sleep(2*time.Minute + moment)
		assert.Equal(t, []string{"plain", "plain"}, w.paged())
		assert.ElementsMatch(t, []string{"pinned", "assigned"}, w.awaitingChanges())
		w.deliver(2)
		time.Sleep(4 * moment)
		require.Equal(t, []string{"plain", "plain", "assigned"}, w.paged())
		assert.Equal(t, []string{"u2"}, decode[trigger.LaunchBody](t, w.agentLaunches()[2]).Event.After.Assignees)
	})
}

func TestDueTimersShareOneReadOfTheOutbox(t *testing.T) {
	virtual(t, pager, func(t *testing.T, w *world) {
		w.call("POST cards", `{"board": "work", "column": "ready", "title": "Without a key"}`)
		time.Sleep(time.Minute)
		require.Len(t, w.agentLaunches(), 1)
		assert.Zero(t, w.outbox.readCount())

		for i := range 20 {
			w.send(change{Key: fmt.Sprint("T-", i), Create: newCard("ready")})
		}
		time.Sleep(moment)
		w.stop()
		time.Sleep(time.Minute)
		w.start()
		time.Sleep(catchUp + 2*moment)
		require.Len(t, w.agentLaunches(), 21)
		assert.Equal(t, 1, w.outbox.readCount())
	})
}

const reminder = `  - {name: remind, on: {board: work, to: ready}, for: 15s, bot: agent, args: {text: "${card.assignees.join(',')}: ${card.title}, ${card.due}"}}` + "\n"

func TestW12_ATimersLaunchHasTheCardOfItsFirstAttempt(t *testing.T) {
	virtual(t, reminder, func(t *testing.T, w *world) {
		w.failAgent(&trigger.LaunchError{Message: "unavailable", Definite: true})
		w.send(change{Key: "T-1", Create: newCard("todo"), Assign: []string{"u1"}})
		w.send(change{Key: "T-1", Move: "ready"})
		w.send(change{Key: "T-1", Assign: []string{"u2"}, Unassign: []string{"u1"}, Title: "Fix the logout"})
		w.call("POST card-changes", `{"key": "T-1", "version": 4, "due": "2027-03-31"}`)
		w.until("the first attempt", func() bool { return len(w.agentLaunches()) > 0 })
		w.call("POST card-changes", `{"key": "T-1", "version": 5, "assign": ["u3"]}`)
		attempts := len(w.agentLaunches())
		w.until("another attempt", func() bool { return len(w.agentLaunches()) > attempts })

		bodies := w.agentLaunches()
		assert.Equal(t, bodies[0], bodies[attempts])
		body := decode[trigger.LaunchBody](t, bodies[0])
		assert.Equal(t, "u2: Fix the logout, 2027-03-31", body.Args["text"])
		assert.Equal(t, []string{"u2"}, body.Event.After.Assignees)
		assert.Equal(t, "todo", body.Event.FromColumn)
		assert.Equal(t, []string{"u1"}, body.Event.Before.Assignees)
	})
}

func TestW15_ATimerSendsNoLaterEditOfAnOutsider(t *testing.T) {
	virtual(t, reminder, func(t *testing.T, w *world) {
		mona := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
		id := decode[api.Card](t, w.call("POST cards", `{"board": "work", "column": "todo", "title": "Harmless"}`)).ID
		edit := func(change func(*tracker.Card, time.Time) *tracker.BoardEvent) {
			_, err := board.New(w.store, zerolog.Nop()).Change(t.Context(), tenant, id, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return card, change(card, now), nil
			})
			require.NoError(t, err)
		}
		edit(func(card *tracker.Card, _ time.Time) *tracker.BoardEvent {
			card.Author = tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
			card.ColumnID = "ready"
			return &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: mona, FromColumn: "todo", ToColumn: "ready"}
		})
		time.Sleep(moment)
		edit(func(card *tracker.Card, now time.Time) *tracker.BoardEvent {
			card.Title = "Unapproved"
			card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, At: now}
			return &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "stranger"}, Account: card.Author}
		})
		time.Sleep(time.Minute)
		assert.Empty(t, w.agentLaunches())
		assert.Equal(t, 1, w.count("effects?state=held&reason=outsider_edit"))
	})
}
