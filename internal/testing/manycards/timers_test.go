package manycards

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const timerRules = `
triggers:
  - {name: close, on: {board: team}, if: {labels_all: [old]}, for: %s, max_per_minute: 0, outsiders: allow, do: {move: done, comment: Inactive.}}
  - {name: lone, on: {board: team}, if: {labels_all: [ask]}, for: 1s, outsiders: allow, do: {add_labels: [asked]}}`

// cards returns the cards in the order of their issues.
func (w *world) cards() []tracker.Card {
	page, err := w.store.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenant, Limit: 100})
	require.NoError(w.t, err)
	slices.SortFunc(page.Cards, func(a, b tracker.Card) int { return int(a.External.Number - b.External.Number) })
	return page.Cards
}

// measureTimers has a person start a timer on each issue but the last, and lets all fall due at once.
func (w *world) measureTimers(period time.Duration) {
	t := w.t
	timers := len(w.issues) - 1
	last := w.issues[timers]
	w.apply(fmt.Sprintf(timerRules, "30d"))
	time.Sleep(5 * time.Second)
	for _, i := range w.issues[:timers] {
		i.label("bob", "old")
	}
	for began := time.Now(); len(w.rows(trigger.JobDo, trigger.StateWaiting)) < timers; time.Sleep(20 * time.Second) {
		require.Less(t, time.Since(began), 5*time.Hour, "the timers start")
	}
	// A save delays only the timers whose new duration has already passed.
	time.Sleep(5 * time.Second)
	time.Sleep(period) // the limit recovers from reading the labels
	requestsBefore, rejectedBefore := w.requests()

	w.apply(fmt.Sprintf(timerRules, "1s"))
	time.Sleep(trigger.SaveGrace)
	began := time.Now()
	slowest := w.command(last)
	time.Sleep(2*time.Minute - time.Since(began))
	early, _ := w.requests()
	report := w.status()
	require.Empty(t, report.Troubles)
	require.Len(t, report.Progress, 1)
	require.Equal(t, timers, report.Progress[0].Total)

	last.label("bob", "ask")
	lone := w.await("the lone timer", 100*time.Second, func() bool {
		labels, _ := last.read()
		return slices.Contains(labels, "asked")
	})
	for time.Since(began) < period {
		slowest = max(slowest, w.command(last))
		time.Sleep(2 * time.Minute)
	}

	before := w.writes()
	w.call(http.MethodPost, "subscriptions/close/pause", api.NoteBody{})
	time.Sleep(5 * time.Minute)
	requests, rejected := w.requests()
	t.Logf("%d requests in the first two minutes, and %d in %v, with %d rejected; slowest reply %v; lone timer %v; %d issues closed before the pause, and %d after",
		early-requestsBefore, requests-requestsBefore, time.Since(began).Round(time.Minute), rejected-rejectedBefore, slowest, lone, before, w.writes()-before)
	require.Equal(t, rejectedBefore, rejected)
	require.LessOrEqual(t, w.writes()-before, 10)
	require.Equal(t, w.applied()-1, w.writes(), "the tracker agrees with the cards")
	require.NotEmpty(t, w.rows(trigger.JobDo, trigger.StateHeld))
}

func TestW31_TimersThatPeopleStartedCanBeStopped(t *testing.T) {
	virtual(t, func(t *testing.T) { newWorld(t, boardmem.New(), gitHub(t, 45)).measureTimers(0) })
}

// holdTimer lets the first card's timer fall due while the tenant is paused. It returns the timer's row.
func (w *world) holdTimer(action, otherRules string) trigger.Effect {
	w.apply(`
triggers:
  - {name: timer, on: {board: team}, if: {labels_all: [old]}, for: 5s, outsiders: allow, do: ` + action + "}" + otherRules)
	w.call(http.MethodPut, "pause", api.NoteBody{})
	time.Sleep(10 * time.Second)
	w.issues[0].label("bob", "old")
	time.Sleep(30 * time.Second)
	held := w.rows(trigger.JobDo, trigger.StatePending)
	require.Len(w.t, held, 1)
	return held[0]
}

func (w *world) resume() {
	w.call(http.MethodDelete, "pause", nil)
	time.Sleep(30 * time.Second)
}

func TestA2_ATimerLeavesWhatALaterActionHasSet(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 1))
		w.holdTimer("{add_labels: [stale, seen], move: done, comment: Closing., lock: true}", `
  - {name: earlier, on: {board: team}, if: {labels_all: [old]}, outsiders: allow, do: {remove_labels: [seen]}}
  - {name: later, on: {board: team}, if: {labels_all: [keep]}, outsiders: allow, do: {remove_labels: [Stale], move: todo}}`)
		w.issues[0].label("bob", "keep")
		w.await("the later action", time.Minute, func() bool { return w.applied() == 2 })
		w.resume()
		require.ElementsMatch(t, []string{"old", "keep", "seen"}, w.cards()[0].Labels)
		require.Equal(t, "todo", w.cards()[0].ColumnID)
		require.False(t, w.cards()[0].Locked)
		require.Zero(t, w.cards()[0].CommentCount)
	})
}

func TestW31_ATimersReactionsAreBulkWorkButNotItsLaunches(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 1))
		w.holdTimer("{add_labels: [stale]}", `
  - {name: react, on: {board: team}, if: {labels_all: [stale]}, outsiders: allow, do: {add_labels: [seen]}}
  - {name: launch, on: {board: team}, if: {labels_all: [seen]}, outsiders: allow, bot: agent}
bots:
  - {name: agent, kind: pull}`)
		w.resume()
		all, err := w.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100})
		require.NoError(t, err)
		bulk := make(map[trigger.Job][]bool)
		for _, row := range all {
			bulk[row.Job()] = append(bulk[row.Job()], row.Bulk)
			require.Equal(t, row.Bulk, bulkwork.IsLane(row.Lane), row.ID)
		}
		require.Equal(t, map[trigger.Job][]bool{
			trigger.JobDo: {true, true}, trigger.JobWriteBack: {true, true}, trigger.JobLaunch: {false}, trigger.JobProgress: {false},
		}, bulk)
	})
}

func TestW31_ATimerLeavesTheLaneOfAnEarlierRelease(t *testing.T) {
	virtual(t, func(t *testing.T) {
		w := newWorld(t, boardmem.New(), gitHub(t, 1))
		row := w.holdTimer("{move: done, comment: Inactive.}", "")
		former := "closing:" + bulkwork.ParseLane(row.Lane).HookID
		_, err := w.store.EffectUpdateMany(t.Context(), []trigger.Effect{row}, trigger.SetField("bulk", false, trigger.StatePending).InLane(former))
		require.NoError(t, err)
		require.Equal(t, former, w.rows(trigger.JobDo, trigger.StatePending)[0].Lane)
		w.await("its return", 10*time.Minute, func() bool {
			return slices.ContainsFunc(w.rows(trigger.JobDo, trigger.StatePending), func(e trigger.Effect) bool { return e.Lane == row.Lane && e.Bulk })
		})
		w.resume()
		require.Equal(t, 1, w.writes())
	})
}

func TestT11_AnIdleSweepCountsFromAnotherBotsLabel(t *testing.T) {
	virtual(t, func(t *testing.T) {
		const bot = "github-actions[bot]"
		w := newWorld(t, boardmem.New(), gitHub(t, 4))
		w.issues[1].label("bob", "ask", "stale")
		w.issues[2].label("bob", "ask", "later")
		w.issues[3].label("bob", "ask")
		time.Sleep(4 * time.Minute)
		w.issues[0].label(bot, "ask")
		w.issues[1].unlabel(bot, "stale")
		w.issues[2].unlabel(bot, "later")
		for _, i := range w.issues {
			i.label(bot, "unrelated")
		}
		time.Sleep(30 * time.Second)
		w.apply(`
triggers:
  - name: stale
    on: {board: team, schedule: "* * * * *"}
    if: {labels_all: [ask], labels_none: [stale]}
    when: '!("later" in card.labels)'
    idle: 3m
    outsiders: allow
    do: {add_labels: [stale]}`)
		time.Sleep(2 * time.Minute)
		require.Equal(t, 1, w.applied())
		require.Contains(t, w.cards()[3].Labels, "stale")
		time.Sleep(2 * time.Minute)
		require.Equal(t, 4, w.applied())
	})
}
