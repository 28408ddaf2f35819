package application

import (
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// timerRule is a timer of rules, in the application's terms.
type timerRule struct {
	delay time.Duration
	idle  bool
	// holdsIn reports whether the timer runs in a column of the board work.
	holdsIn func(column string) bool
}

var timerRules = map[string]timerRule{
	"stale":  {delay: 8 * time.Second, idle: true, holdsIn: func(column string) bool { return column != "done" }},
	"finish": {delay: 4 * time.Second, holdsIn: func(column string) bool { return column == "review" }},
}

// endedBy reports whether a change takes its card out of the timer's state.
func (r timerRule) endedBy(c *change) bool {
	if c.Import != nil {
		return c.Import.Board != "work" || !r.holdsIn(c.Import.Column)
	}
	leavesBoard := c.Board != "" && c.Board != "work"
	return c.Delete || leavesBoard || (c.Move != "" && !r.holdsIn(c.Move))
}

// checkTimers requires that no timer has acted on a card that had left its state, or was active, before the timer was
// due. It goes by the times of the application's commits, and takes only the start of each timer from triggerd.
func (h *history) checkTimers(events []trigger.Event) {
	h.t.Helper()
	for i := range events {
		act := &events[i]
		rule, timed := timerRules[act.Actor.Name]
		if !timed || act.Action == nil || act.IsUndo() {
			continue
		}
		row, err := h.store.EffectGet(h.t.Context(), tenant, act.Action.Effect)
		require.NoError(h.t, err)
		if row.Postponed != nil && row.Postponed.Cause == string(waitcause.CardChanges) {
			h.happened.Store(act.Actor.Name+" after a wait", true)
		}
		h.checkBoardWasLive(rule, act)
		due := row.Event.At.Add(rule.delay)
		left := false // by a change that an import has discarded
		for _, c := range h.changesDuring(row, act, events) {
			if left && c.Import != nil && !c.discarded {
				left = rule.endedBy(&c.change)
				due = c.at.Add(rule.delay)
			}
			if left {
				continue
			}
			if !c.at.Before(due) {
				break
			}
			left = rule.endedBy(&c.change)
			assert.False(h.t, left && !c.discarded, "%s has acted, although its card had left: %s", row.ID, asJSON(h.t, c.change))
			active := rule.idle && c.Actor != "" && !c.passesGaps()
			if next := c.at.Add(rule.delay); active && next.After(due) {
				due = next
			}
		}
		assert.False(h.t, left, "%s has acted, although its card had not returned", row.ID)
		assert.False(h.t, act.At.Before(due), "%s has acted at %s, but was due at %s", row.ID, act.At, due)
	}
}

// checkBoardWasLive requires that a timer has run its whole delay since triggerd last knew the board to be deleted.
// An idle timer counts like any other here, because a board's return starts its timers from zero.
func (h *history) checkBoardWasLive(rule timerRule, act *trigger.Event) {
	h.t.Helper()
	snapshots := h.known["work"]
	for i, snapshot := range snapshots {
		if !snapshot.Delete || !snapshot.confirmedAt.Before(act.At) {
			continue
		}
		require.Less(h.t, i+1, len(snapshots), "%s has acted on a deleted board", act.Action.Effect)
		due := snapshots[i+1].sentAt.Add(rule.delay)
		assert.False(h.t, act.At.Before(due), "%s has acted at %s, but its board's return made it due at %s", act.Action.Effect, act.At, due)
		h.happened.Store("timer after a return", true)
	}
}

// commitDuring is a commit that follows the start of a timer.
type commitDuring struct {
	committed
	// discarded is set if an import had removed the change from the outbox before the timer acted.
	discarded bool
}

// changesDuring returns the commits that follow the start of a timer.
func (h *history) changesDuring(row *trigger.Effect, act *trigger.Event, events []trigger.Event) (during []commitDuring) {
	var atStart, atAct int64
	applied := make(map[int64]bool)
	for i := range events {
		e := &events[i]
		if e.CardID != row.CardID || !e.FromApplication() || e.Seq > act.Seq {
			continue
		}
		applied[e.Change.Version] = true
		atAct = e.Change.Version
		if e.Seq <= row.EventSeq {
			atStart = e.Change.Version
		}
	}
	for _, c := range h.commits {
		if c.Key == act.After.AppKey && c.Version > atStart {
			during = append(during, commitDuring{committed: c, discarded: c.Version < atAct && !applied[c.Version]})
		}
	}
	return during
}
