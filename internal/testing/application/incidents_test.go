package application

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file is the part of a history in which triggerd crashes, and either side is restored by the steps of
// docs/ops/backup.md. The application's users work throughout.

// longestTimer is a time in which each timer comes due, and is claimed.
const longestTimer = 12 * time.Second

// playIncidents plays each incident once, in any order.
func (h *history) playIncidents() {
	if h.app.boards != nil { // the quiet cards need their columns and labels
		h.boardsQueued = append(h.boardsQueued, h.app.commitBoard(wholeBoard("work"), 0))
		h.comeToRest()
	}
	incidents := []func(){h.crash, h.restoreTriggerd, h.restoreApplication}
	for n, i := range h.random.Perm(len(incidents)) {
		quiet := h.startTimers(n)
		incidents[i]()
		h.comeToRest()
		h.check()
		h.checkQuiet(quiet)
	}
}

// quietCards has the keys of cards that nobody touches, by column.
type quietCards map[string]string

// startTimers starts timers for the busy cards, and for a new quiet card in each column that has a timer.
func (h *history) startTimers(n int) quietCards {
	quiet := make(quietCards)
	for _, column := range []string{"todo", "ready", "review"} {
		quiet[column] = fmt.Sprint("quiet-", column, "-", n)
		h.commit(change{Key: quiet[column], Create: newCard(column)})
	}
	for _, key := range busyKeys {
		if !h.app.card(key).exists {
			h.commit(change{Key: key, Import: newCard("done")})
		}
		h.commit(change{Key: key, Board: "work", Move: pick(h.random, "todo", "ready", "review"), RemoveLabels: []string{"stale"}})
	}
	h.deliverAll()
	return quiet
}

// checkQuiet requires that the application has the result of each quiet card's timer.
func (h *history) checkQuiet(quiet quietCards) {
	h.t.Helper()
	assert.Contains(h.t, h.app.card(quiet["todo"]).Labels, "stale", quiet["todo"])
	assert.Equal(h.t, "done", h.app.card(quiet["review"]).Column, quiet["review"])
	assert.Contains(h.t, h.paged(), quiet["ready"])
}

func (h *history) deliverAll() {
	h.resubmit()
	for len(h.queued) > 0 {
		h.deliverChange()
	}
}

func (h *history) sleepUpTo(most time.Duration) {
	time.Sleep(time.Duration(h.random.Int64N(most.Milliseconds())) * time.Millisecond)
}

// useCards lets the users work while nothing reaches triggerd. Some take a card out of its column, and bring it back.
func (h *history) useCards() {
	for range 1 + h.random.IntN(4) {
		h.sleepUpTo(2 * time.Second)
		have := h.app.card(h.anyKey())
		if !have.exists || h.random.IntN(4) > 0 {
			h.work()
			continue
		}
		h.commit(change{Key: have.Key, Move: "done"})
		h.commit(change{Key: have.Key, Move: have.Column})
	}
}

// continueWork lets the users work beside a running server. Their changes arrive at once, late, or not yet.
func (h *history) continueWork() {
	h.useCards()
	for range h.random.IntN(3) * len(h.queued) {
		h.deliverChange()
		h.deliverLaunch()
	}
}

// die stops the server between the claims of some timers and their actions, and returns those rows' ids.
func (h *history) die() (claimed []string) {
	claimed = h.outbox.loseTimers(func() {
		time.Sleep(longestTimer)
		h.stop()
	})
	require.NotEmpty(h.t, claimed, "no timer was claimed")
	for _, row := range h.timerRows() {
		require.Equal(h.t, slices.Contains(claimed, row.ID), row.State == trigger.StateClaimed, row.ID)
	}
	return claimed
}

func (h *history) crash() {
	claimed := h.die()
	h.useCards()
	h.useCards()
	h.recoveries = append(h.recoveries, time.Now())
	h.start()
	h.sleepUpTo(3 * time.Minute) // the leases may end before the changes arrive
	h.comeToRest()
	h.coverEnds(claimed, "after a takeover")
}

// coverEnds notes what has become of some timers.
func (h *history) coverEnds(ids []string, when string) {
	for _, row := range h.timerRows() {
		if slices.Contains(ids, row.ID) {
			h.cover(tracker.NameOf(row.SubscriptionID)+" "+when, row.Outcome.Applied() || row.Outcome.Launched())
			h.cover("timer ended "+when, row.Outcome == trigger.OutcomeNoLongerMatches)
		}
	}
}

// restoreTriggerd takes a backup, continues, and restores the backup.
func (h *history) restoreTriggerd() {
	var b backup
	if h.random.IntN(3) == 0 {
		h.die()
		b = h.backUp()
		h.start()
		h.cover("claim in a backup", true)
	} else {
		h.continueWork()
		b = h.backUp()
	}
	versions := maps.Clone(h.versions)
	applied := slices.Clone(h.applied)
	h.useCards()
	h.deliverAll()
	h.continueWork()

	h.stop()
	h.checkTimers(h.changesOfCards()) // the restore forgets these
	h.useCards()
	h.restore(b, false)
	h.versions = versions
	h.applied = applied
	h.repairAndResume()
}

// restoreApplication takes a backup of the application, continues, and restores that backup. triggerd is restored from a
// new backup, whose pause holds the timers.
func (h *history) restoreApplication() {
	restoreCards := h.app.backUp()
	h.continueWork()
	h.deliverAll()

	h.stop()
	b := h.backUp()
	lost := make(map[string]card)
	for _, key := range busyKeys {
		lost[key] = h.app.card(key)
	}
	restoreCards()
	h.diverged = make(map[string]bool)
	for _, key := range busyKeys {
		if have := h.app.card(key); have.Version != lost[key].Version {
			h.diverged[key] = true
			h.enqueue(committed{change: change{Key: key, Delete: !have.exists, Board: have.board, Move: have.Column}}) // for the oracle
		}
	}
	h.useCards()
	h.restore(b, false)
	h.repairAndResume()
}

// repairAndResume follows the manual from the start of the replicas.
func (h *history) repairAndResume() {
	h.start()
	h.continueWork()
	h.sleepUpTo(3 * time.Minute)
	var held []string
	for _, row := range h.timerRows() {
		if row.Reason == trigger.Reason(waitcause.RestorePaused) {
			held = append(held, row.ID)
		}
	}
	h.cover("timer held by a restore", len(held) > 0)

	h.importAll()
	h.deliverAll()
	time.Sleep(moment)
	h.useCards()
	h.recoveries = append(h.recoveries, time.Now())
	h.resumeFleet()
	h.sleepUpTo(time.Minute)
	h.comeToRest()
	h.coverEnds(held, "after a restore")
}
