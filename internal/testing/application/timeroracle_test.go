package application

import (
	"cmp"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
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
	"remind": {delay: 6 * time.Second, holdsIn: func(column string) bool { return column == "ready" }},
}

// launchingTimer is the rule remind.
const launchingTimer = "  - {name: remind, on: {board: work, to: ready}, for: 6s, bot: agent, max_per_card: 0, max_per_minute: 0}\n"

// endedBy reports whether a change takes its card out of the timer's state.
func (r timerRule) endedBy(c *change) bool {
	if c.Import != nil {
		return c.Import.Board != "work" || !r.holdsIn(c.Import.Column)
	}
	leavesBoard := c.Board != "" && c.Board != "work"
	return c.Delete || leavesBoard || (c.Move != "" && !r.holdsIn(c.Move))
}

// firing is an action or a launch of a timer.
type firing struct {
	row *trigger.Effect
	at  time.Time
	// before has the events that precede it.
	before []trigger.Event
}

// findsCardIn reports whether the card's latest event has left the card in the rule's state.
func (f firing) findsCardIn(rule timerRule) bool {
	for _, e := range slices.Backward(f.before) {
		if e.CardID == f.row.CardID {
			return e.Kind != tracker.KindDeleted && tracker.NameOf(e.After.BoardID) == "work" && rule.holdsIn(e.After.ColumnID)
		}
	}
	return false
}

// firings returns the timers' actions, and their launches since the previous call.
func (h *history) firings(events []trigger.Event) (all []firing) {
	h.t.Helper()
	for i := range events {
		act := &events[i]
		if _, timed := timerRules[act.Actor.Name]; !timed || act.Action == nil || act.IsUndo() {
			continue
		}
		row, err := h.store.EffectGet(h.t.Context(), tenant, act.Action.Effect)
		require.NoError(h.t, err)
		all = append(all, firing{row: row, at: act.At, before: events[:i]})
	}
	launched := h.takeAgentKeys()
	for _, row := range h.timerRows() {
		if at, sent := launched[row.IdempotencyKey()]; sent {
			before := slices.DeleteFunc(slices.Clone(events), func(e trigger.Event) bool { return e.At.After(at) })
			all = append(all, firing{row: &row, at: at, before: before})
		}
	}
	return all
}

func (s *site) timerRows() []trigger.Effect {
	s.t.Helper()
	rows, err := s.store.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(s.t, err)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.Timer == "" })
}

// checkTimers requires that no timer has fired for a card that had left its state, or was active, before the timer was
// due, or before triggerd recovered from a crash or a restore. It goes by the times of the application's commits, and
// takes only the start of each timer from triggerd.
func (h *history) checkTimers(events []trigger.Event) {
	h.t.Helper()
	for _, fired := range h.firings(events) {
		name := tracker.NameOf(fired.row.SubscriptionID)
		postponed := fired.row.Postponed
		h.cover(name, true)
		h.cover(name+" after a wait", postponed != nil && postponed.Cause == string(waitcause.CardChanges))
		h.checkBoardWasLive(timerRules[name], fired)
		h.checkFiring(timerRules[name], fired)
	}
}

func (h *history) checkFiring(rule timerRule, fired firing) {
	h.t.Helper()
	row := fired.row
	due := row.Event.At.Add(rule.delay)
	if activeAt := row.Event.Change.ActiveAt; rule.idle && row.Event.Before == nil && !activeAt.IsZero() {
		due = activeAt.Add(rule.delay) // the card is new to triggerd
	}
	var recoveredAt time.Time
	for _, at := range h.recoveries {
		if !at.After(fired.at) {
			recoveredAt = at
		}
	}
	left := false // by a change that an import has discarded
	for _, c := range h.changesDuring(fired) {
		if left && c.Import != nil && !c.discarded {
			left = rule.endedBy(&c.change)
			due = cmp.Or(c.Import.ActiveAt, c.at).Add(rule.delay)
		}
		if left {
			continue
		}
		wasDue := !c.at.Before(due)
		if wasDue && !c.at.Before(recoveredAt) {
			break
		}
		// A timer that has run its whole time still fires for a card that has left and is back (docs/reference/timers.md).
		isBack := wasDue && c.known && fired.findsCardIn(rule)
		left = rule.endedBy(&c.change) && !isBack
		assert.False(h.t, left && !c.discarded, "%s has fired, although its card had left: %s", row.ID, asJSON(h.t, c.change))
		active := rule.idle && c.Actor != "" && !c.passesGaps()
		if next := c.at.Add(rule.delay); active && next.After(due) {
			due = next
		}
	}
	assert.False(h.t, left, "%s has fired, although its card had not returned", row.ID)
	assert.False(h.t, fired.at.Before(due), "%s has fired at %s, but was due at %s", row.ID, fired.at, due)
}

// checkBoardWasLive requires that a timer has run its whole delay since triggerd last knew the board to be deleted.
// An idle timer counts like any other here, because a board's return starts its timers from zero.
func (h *history) checkBoardWasLive(rule timerRule, fired firing) {
	h.t.Helper()
	snapshots := h.known["work"]
	for i, snapshot := range snapshots {
		if !snapshot.Delete || !snapshot.confirmedAt.Before(fired.at) {
			continue
		}
		require.Less(h.t, i+1, len(snapshots), "%s has acted on a deleted board", fired.row.ID)
		due := snapshots[i+1].sentAt.Add(rule.delay)
		assert.False(h.t, fired.at.Before(due), "%s has acted at %s, but its board's return made it due at %s", fired.row.ID, fired.at, due)
		h.happened.Store("timer after a return", true)
	}
}

// commitDuring is a commit that follows the start of a timer.
type commitDuring struct {
	committed
	// known is set if the change was applied before the timer fired, or discarded: an import had taken its place.
	known, discarded bool
}

// changesDuring returns the commits that follow the start of a timer.
func (h *history) changesDuring(fired firing) (during []commitDuring) {
	row := fired.row
	var atStart, atFiring change
	applied := make(map[int64]bool)
	for i := range fired.before {
		e := &fired.before[i]
		if e.CardID != row.CardID || !e.FromApplication() {
			continue
		}
		applied[e.Change.Version] = true
		atFiring = h.commitOf(e)
		if e.Seq <= row.EventSeq {
			atStart = atFiring
		}
	}
	// The application's restore reuses versions, so the order is that of the commits.
	ofCard := slices.DeleteFunc(slices.Clone(h.commits), func(c committed) bool { return c.Key != atFiring.Key })
	position := func(of change) int {
		return slices.IndexFunc(ofCard, func(c committed) bool { return c.Version == of.Version && !c.unsent })
	}
	for i := position(atStart) + 1; i < len(ofCard); i++ {
		c := ofCard[i]
		wasApplied := applied[c.Version] && !c.unsent
		known := i <= position(atFiring)
		during = append(during, commitDuring{committed: c, known: known, discarded: known && !wasApplied})
	}
	return during
}
