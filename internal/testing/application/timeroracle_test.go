package application

import (
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/testing/oracle"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// This file tells the oracle what the application has committed in a history, and what has fired.

var timerRules = map[string]oracle.Timer{
	"stale":  {Delay: 8 * time.Second, Idle: true, HoldsIn: func(column string) bool { return column != "done" }},
	"finish": {Delay: 4 * time.Second, HoldsIn: oracle.In("review")},
	"remind": {Delay: 6 * time.Second, HoldsIn: oracle.In("ready")},
}

// launchingRules has the timer remind, and the rule that each move to review must fire.
const launchingRules = `
  - {name: remind, on: {board: work, to: ready}, for: 6s, bot: agent, max_per_card: 0, max_per_minute: 0}
  - {name: review, on: {board: work, to: review}, bot: agent, max_per_card: 0, max_per_minute: 0}
`

// destination returns the column into which a change puts its card, if any.
func (c *change) destination() string {
	board := c.Board
	column := c.Move
	if c.Import != nil {
		board = c.Import.Board
		column = c.Import.Column
	}
	if c.Delete || (board != "" && board != "work") {
		return oracle.Elsewhere
	}
	return column
}

func isInReview(s *tracker.Snapshot) bool {
	return s != nil && tracker.NameOf(s.BoardID) == "work" && s.ColumnID == "review"
}

// forOracle returns the application's commits. The events say which of them triggerd has applied, and which have found
// the copy outside review: a rule's move may have crossed the application's.
func (h *history) forOracle(events []trigger.Event) *oracle.History {
	type version struct {
		cardID string
		number int64
	}
	applied := make(map[version]*trigger.Event)
	for i := range events {
		if e := &events[i]; e.FromApplication() {
			applied[version{e.CardID, e.Change.Version}] = e
		}
	}
	judged := oracle.New(timerRules)
	judged.Recoveries = h.recoveries
	judged.Exceptions = h.tally
	for _, c := range h.commits {
		e := applied[version{tracker.KeyedCardID(c.Key), c.Version}]
		commit := oracle.Commit{At: c.at, To: c.destination(), IsActivity: !strings.HasPrefix(c.Actor, tracker.BotPrefix) && !c.passesGaps(), IsUnapplied: e == nil || c.unsent}
		if c.Import != nil {
			commit.IsImport = true
			commit.ActiveAt = c.Import.ActiveAt
		}
		if commit.IsActivity && !h.tally.Excepts("unappliedCommit", commit.IsUnapplied) {
			commit.OwesLaunch = isInReview(e.After) && !isInReview(e.Before)
		}
		judged.Commits[c.Key] = append(judged.Commits[c.Key], commit)
	}
	return judged
}

// checkMoves requires that each person's move to review has launched the agent once, even if its card is gone.
func (h *history) checkMoves(events []trigger.Event) {
	h.t.Helper()
	rows, err := h.store.EffectList(h.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(h.t, err)
	bySeq := make(map[int64]int)
	for i := range rows {
		if row := &rows[i]; tracker.NameOf(row.SubscriptionID) == "review" && row.Outcome.Launched() {
			bySeq[row.EventSeq]++
		}
	}
	launches := make(map[string]int)
	for i := range events {
		if e := &events[i]; e.FromApplication() && bySeq[e.Seq] > 0 {
			launches[e.After.AppKey] += bySeq[e.Seq]
		}
	}
	h.cover("move to review", len(launches) > 0)
	assert.NoError(h.t, h.forOracle(events).JudgeMoves(launches))
}

// firing is an action or a launch of a timer.
type firing struct {
	row *trigger.Effect
	at  time.Time
	// before has the events that precede it.
	before []trigger.Event
}

// findsCardIn reports whether the card's latest event has left the card in the rule's state.
func (f firing) findsCardIn(rule oracle.Timer) bool {
	for _, e := range slices.Backward(f.before) {
		if e.CardID == f.row.CardID {
			return e.Kind != tracker.KindDeleted && tracker.NameOf(e.After.BoardID) == "work" && rule.HoldsIn(e.After.ColumnID)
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

// checkTimers lets the oracle judge each firing. It goes by the times of the application's commits, and takes only the
// start of each timer from triggerd.
func (h *history) checkTimers(events []trigger.Event) {
	h.t.Helper()
	judged := h.forOracle(events)
	for _, fired := range h.firings(events) {
		name := tracker.NameOf(fired.row.SubscriptionID)
		postponed := fired.row.Postponed
		h.cover(name, true)
		h.cover(name+" after a wait", postponed != nil && postponed.Cause == string(waitcause.CardChanges))
		h.checkBoardWasLive(timerRules[name], fired)
		assert.NoError(h.t, judged.JudgeFiring(h.traced(name, fired)), fired.row.ID)
	}
}

// checkBoardWasLive requires that a timer has run its whole delay since triggerd last knew the board to be deleted.
// An idle timer counts like any other here, because a board's return starts its timers from zero.
func (h *history) checkBoardWasLive(rule oracle.Timer, fired firing) {
	h.t.Helper()
	snapshots := h.known["work"]
	for i, snapshot := range snapshots {
		if !snapshot.Delete || !snapshot.confirmedAt.Before(fired.at) {
			continue
		}
		require.Less(h.t, i+1, len(snapshots), "%s has acted on a deleted board", fired.row.ID)
		due := snapshots[i+1].sentAt.Add(rule.Delay)
		assert.False(h.t, fired.at.Before(due), "%s has acted at %s, but its board's return made it due at %s", fired.row.ID, fired.at, due)
		h.happened.Store("timer after a return", true)
	}
}

// boardReturnDuring returns the board's latest return between the start of a timer's row and its firing, or nil.
func (h *history) boardReturnDuring(fired firing) *knownBoard {
	snapshots := h.known["work"]
	for i := len(snapshots) - 1; i > 0; i-- {
		back := &snapshots[i]
		isReturn := snapshots[i-1].Delete && !back.Delete
		if isReturn && back.sentAt.After(fired.row.Event.At) && back.confirmedAt.Before(fired.at) {
			return back
		}
	}
	return nil
}

// traced returns a firing with what the log says about its timer.
func (h *history) traced(name string, fired firing) oracle.Firing {
	row := fired.row
	rule := timerRules[name]
	startedAt := row.Event.At
	if activeAt := row.Event.Change.ActiveAt; rule.Idle && row.Event.Before == nil && !activeAt.IsZero() {
		startedAt = activeAt // the card is new to triggerd
	}
	// A board's return starts a timer from zero, also if the timer keeps its row.
	back := h.boardReturnDuring(fired)
	if h.tally.Excepts("keptRowAtReturn", back != nil) {
		startedAt = back.sentAt
	}
	var atStart, atFiring change
	for i := range fired.before {
		e := &fired.before[i]
		if e.CardID != row.CardID || !e.FromApplication() {
			continue
		}
		atFiring = h.commitOf(e)
		precedesReturn := back != nil && !e.At.After(back.confirmedAt)
		if e.Seq <= row.EventSeq || precedesReturn {
			atStart = atFiring
		}
	}
	// The application's restore reuses versions, so the order is that of the commits.
	ofCard := slices.DeleteFunc(slices.Clone(h.commits), func(c committed) bool { return c.Key != atFiring.Key })
	countUpTo := func(last change) int {
		return 1 + slices.IndexFunc(ofCard, func(c committed) bool { return c.Version == last.Version && !c.unsent })
	}
	return oracle.Firing{Timer: name, Key: atFiring.Key, At: fired.at, Trace: &oracle.Trace{
		DueAt: startedAt.Add(rule.Delay), Started: countUpTo(atStart), Known: countUpTo(atFiring), FindsCard: fired.findsCardIn(rule),
	}}
}
