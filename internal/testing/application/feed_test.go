package application

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// moment is enough for the work that waits for nothing.
const moment = 5 * time.Second

const closer = "  - {name: close, on: {board: work, to: review}, do: {move: done, comment: Closed.}}\n"

func notFound() error {
	return &trigger.LaunchError{Message: "not found", Status: http.StatusNotFound, Permanent: true, Definite: true}
}

func TestW39_EachChangeSendsTheWholeState(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.call("POST cards", `{"board": "work", "column": "todo", "title": "Without a key"}`)
		w.send(change{Key: "T-1", Create: newCard("todo")})
		launches := w.after(moment)
		require.Len(t, launches, 1)
		assert.JSONEq(t, `{"key": "T-1", "version": 1, "rev": 1, "column": "todo", "labels": [], "assignees": [], "due": "", "locked": false}`,
			string(decode[struct{ State json.RawMessage }](t, launches[0]).State))

		for _, c := range []change{{}, {Import: newCard("todo")}, {Comment: "The application's own."}} {
			c.Key = "T-1"
			w.send(c)
			assert.Len(t, w.after(moment), 1, "%+v", c)
		}
		assert.Empty(t, w.app.comments)
		w.call("POST cards/key:T-1/comments", `{"body": "An operator's."}`)
		launches = w.after(moment)
		require.Len(t, launches, 1)
		comment := decode[feedLaunch](t, launches[0]).Comment
		assert.Equal(t, map[string]string{comment.ID: "An operator's."}, w.app.comments)
		assert.Equal(t, "mona", comment.By)

		w.send(change{Key: "T-1", Delete: true})
		w.send(change{Key: "unknown", Delete: true})
		assert.Empty(t, w.after(moment))
		assert.Equal(t, 5, w.count("effects"))
	})
}

func TestW39_NoStormGuardHoldsTheFeed(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo")})
		for range trigger.MaxPerMinuteDefault + 10 {
			w.send(change{Key: "T-1"})
		}
		assert.Len(t, w.after(moment), trigger.MaxPerMinuteDefault+11)
	})
}

func TestW39_TheEndOfAChainIsSent(t *testing.T) {
	var chain strings.Builder
	for i := range 9 {
		fmt.Fprintf(&chain, "  - {name: step%d, if: {labels_all: [l%d]}, do: {add_labels: [l%d]}}\n", i, i, i+1)
	}
	virtual(t, feed+chain.String(), func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo", "l0")})
		assert.Len(t, w.after(time.Minute), 9, "the creation, and the eight actions before the cut")
		w.checkCopies(w.app)
	})
}

func TestW39_TheFeedIsOutsideTheDailyLimit(t *testing.T) {
	virtual(t, feed+"  - {name: greet, on: {kinds: [card.created]}, bot: app}\n", func(t *testing.T, w *world) {
		w.apply("tenants: [{id: home, launches_per_day: 2}]")
		time.Sleep(moment)
		for i, want := range []int{2, 2, 1, 1, 1} {
			w.send(change{Key: strconv.Itoa(i), Create: newCard("todo")})
			assert.Len(t, w.after(time.Second), want, "card %d", i)
			time.Sleep(moment)
		}
		w.checkCopies(w.app)
	})
}

func TestW39_AnUndoEndsNoLaunchOfTheFeed(t *testing.T) {
	virtual(t, feed+closer, func(t *testing.T, w *world) {
		w.failWith(notFound)
		w.send(change{Key: "failed", Create: newCard("review")})
		w.failLaunches(2)
		w.failWith(nil)
		w.call("POST subscriptions/sync/pause", "{}")
		w.send(change{Key: "held", Create: newCard("review")})
		assert.Empty(t, w.after(moment))

		w.undo("close")
		w.call("POST subscriptions/sync/resume", "{}")
		w.until("the server is at rest", w.atRest)
		w.after(moment)
		assert.Equal(t, "review", w.app.card("held").Column)
		assert.Len(t, w.app.comments, 3, "the held comment, and both corrections")
		assert.Equal(t, 2, w.count("effects?state=failed"))
		w.checkCopies(w.app)
	})
}

func (w *world) awaitLaunches(n int, in trigger.State) {
	w.t.Helper()
	w.until("the feed's launches are "+string(in), func() bool { return w.count("effects?subscription=sync&state="+string(in)) == n })
}

// failLaunches fails the feed's launches that are being retried. Only workers that keep dying on a launch still do that.
func (w *world) failLaunches(n int) {
	w.t.Helper()
	time.Sleep(time.Minute)
	w.awaitLaunches(n, trigger.StatePending)
	rows, err := w.store.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenant, State: trigger.StatePending, Limit: 100})
	require.NoError(w.t, err)
	step := trigger.Step{From: []trigger.State{trigger.StatePending}, Set: map[string]any{"state": trigger.StateFailed, "reason": trigger.ReasonLeaseExhausted}}
	_, err = w.store.EffectUpdateMany(w.t.Context(), slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !row.Feed }), step)
	require.NoError(w.t, err)
	w.awaitLaunches(n, trigger.StateFailed)
}

func (s *site) count(list string) int {
	s.t.Helper()
	return len(decode[struct{ Items []json.RawMessage }](s.t, s.call("GET "+list, "")).Items)
}

func TestW39_ARejectionIsRetried(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.failWith(notFound)
		w.send(change{Key: "T-1", Create: newCard("todo")})
		assert.Empty(t, w.after(9*time.Minute))
		w.failWith(nil)
		w.awaitLaunches(1, trigger.StateDone)
		assert.Len(t, w.after(moment), 1)
	})
}

func TestW39_ARunForAllSendsEachKeyedCard(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.call("POST cards", `{"board": "work", "column": "todo", "title": "Without a key"}`)
		w.call("PUT bots/app/pause", "{}")
		time.Sleep(moment)
		w.send(change{Key: "open", Create: newCard("todo")})
		w.send(change{Key: "finished", Create: newCard("done")})
		time.Sleep(moment)
		w.call("POST subscriptions/sync/run", `{"all": true}`)
		assert.Empty(t, w.after(time.Minute))
		w.call("DELETE bots/app/pause", "")
		var keys []string
		for _, body := range w.after(time.Minute) {
			keys = append(keys, decode[feedLaunch](t, body).State.Key)
		}
		assert.ElementsMatch(t, []string{"open", "finished", "open", "finished"}, keys)

		status, text := w.request("POST subscriptions/sync/run", `{"card": "work-1"}`)
		assert.Equal(t, http.StatusUnprocessableEntity, status, text)
	})
}

// An action passes on the account of its cause, such as the author of a linked pull request.
func TestW39_AnOutsidersChangeIsSent(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.send(change{Key: "T-1", Create: newCard("todo")})
		w.after(moment)
		comment := func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			stranger := tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
			return c, c.TakeComment(tracker.Comment{ID: "c1", Body: "Hello", Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "rule"}, Account: stranger}), nil
		}
		_, err := board.New(w.store, zerolog.Nop()).Edit(t.Context(), tenant, tracker.KeyedCardID("T-1"), comment)
		require.NoError(t, err)
		assert.Len(t, w.after(time.Minute), 1)
	})
}

func TestW39_TheRateApplies(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.apply(strings.Replace(configWith(feed), "retry_for: 10m", "rate: 1/m", 1))
		for i := range 3 {
			w.send(change{Key: strconv.Itoa(i), Create: newCard("todo")})
		}
		assert.Len(t, w.after(30*time.Second), 1)
		assert.Len(t, w.after(3*time.Minute), 2)
	})
}

func TestW39_ARenameKeepsTheBacklog(t *testing.T) {
	virtual(t, closer, func(t *testing.T, w *world) {
		w.apply("policy: app\n" + configWith(feed))
		w.call("PUT bots/app/pause", "{}")
		time.Sleep(moment)
		w.send(change{Key: "T-1", Create: newCard("review")})
		time.Sleep(moment)
		w.apply("policy: app\n" + configWith(strings.Replace(feed, "sync", "copy", 1)))
		w.call("DELETE bots/app/pause", "")
		assert.Len(t, w.after(time.Minute), 2)
		w.checkCopies(w.app)
		w.checkComments(w.app, w.changesOfCards())
	})
}

func TestAFeedShowsOnItsCardOnlyIfItFails(t *testing.T) {
	virtual(t, feed+"  - {name: later, on: {board: work, to: todo}, for: 2d, do: {move: done}}\n", func(t *testing.T, w *world) {
		views := []string{"cards/key:T-1", "cards/key:T-1/effects", "cards/key:T-1/timeline", "boards/work/view"}
		w.send(change{Key: "T-1", Create: newCard("todo")})
		assert.Len(t, w.after(moment), 1)
		for _, view := range views {
			assert.NotContains(t, w.call("GET "+view, ""), "sync", view)
		}
		plan := w.call("POST plan", "{}")
		assert.Contains(t, plan, "later")
		assert.NotContains(t, plan, "sync")
		assert.Equal(t, 1, w.count("effects?subscription=sync"))
		assert.Contains(t, w.call("GET cards/key:T-1/explain?subscription=sync", ""), `"launched"`)

		w.failWith(notFound)
		w.send(change{Key: "T-1", Title: "Renamed"})
		w.failLaunches(1)
		for _, view := range views {
			assert.Contains(t, w.call("GET "+view, ""), "sync", view)
		}
	})
}

func TestAFeedThatCouldMissAChangeIsRejected(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		rejected := func(line, body, field string) {
			t.Helper()
			status, text := w.request(line, body)
			assert.Equal(t, http.StatusUnprocessableEntity, status, body)
			assert.Contains(t, text, `"body.`+field+`"`)
		}
		for field, value := range map[string]string{
			"on": `{"board": "work"}`, "if": `{"labels_all": ["a"]}`, "when": `"true"`, "for": `"1h"`, "approve": "true", "order": `"card"`,
			"max_per_card": "5", "max_per_minute": "10", "mode": `"promote"`, "outsiders": `"hold"`, "then": `{"started": {"comment": "Again"}}`,
		} {
			rejected("PUT subscriptions/sync", fmt.Sprintf(`{"name": "sync", "feed": true, "bot": "app", %q: %s}`, field, value), field)
		}
		w.call("PUT subscriptions/sync", `{"name": "sync", "feed": true, "bot": "app", "max_per_card": 0, "if": {"columns": []}, "args": {"a": "b"}}`)
		w.call("PUT subscriptions/sync", w.call("GET subscriptions/sync", ""))

		rejected("POST subscriptions", `{"name": "second", "feed": true, "bot": "agent"}`, "feed")
		w.call("POST subscriptions", `{"name": "second", "feed": true, "bot": "agent", "disabled": true}`)
		status, text := w.request("POST subscriptions/second/enable", "{}")
		assert.Equal(t, http.StatusConflict, status, text)

		for field, value := range map[string]string{"body": `{"a": "b"}`, "replay": `"unsafe"`, "reports": "true"} {
			rejected("PUT bots/app", fmt.Sprintf(`{"name": "app", "url": "https://app.example/", %q: %s}`, field, value), field)
		}
		w.call("POST bots", `{"name": "runner", "kind": "pull"}`)
		rejected("PUT subscriptions/sync", `{"name": "sync", "feed": true, "bot": "runner"}`, "bot")
	})
}
