package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// WithBoards returns a matcher that knows which columns and labels are terminal. boards is indexed by id. Without them,
// no card counts as finished, and no board as retired. Only timers, sweeps and card.finished ask for that.
func (m *Matcher) WithBoards(boards map[string]*tracker.Board) *Matcher {
	if boards == nil {
		return m
	}
	with := *m
	with.boards = boards
	return &with
}

// Finished reports whether the card is finished, and the subscription names neither its terminal column nor one of its
// terminal labels. Reading card.finished names them all.
func (m *Matcher) Finished(s *tracker.Snapshot) bool {
	if !m.isFinished(s) || m.ReadsFinished() {
		return false
	}
	board := m.boards[s.BoardID]
	namesColumn := board.IsTerminal(s.ColumnID) && m.namesColumn(s.ColumnID)
	return !namesColumn && !slices.ContainsFunc(board.TerminalLabels(s.Labels), m.namesLabel)
}

// ReadsFinished reports whether `when` reads card.finished, and so needs WithBoards.
func (m *Matcher) ReadsFinished() bool { return m.when != nil && m.when.finished }

func (m *Matcher) isFinished(s *tracker.Snapshot) bool {
	return m.boards[s.BoardID].IsFinished(s.ColumnID, s.Labels)
}

// onRetiredBoard reports whether the card's application has deleted its board. Timers and sweeps leave such a card out.
func (m *Matcher) onRetiredBoard(s *tracker.Snapshot) bool { return m.boards[s.BoardID].IsRetired() }

func (m *Matcher) namesColumn(id string) bool {
	if m.sub.On.To == id || slices.Contains(m.sub.If.Columns, id) {
		return true
	}
	return m.when != nil && slices.Contains(m.when.columnTexts, id)
}

func (m *Matcher) namesLabel(id string) bool {
	if folded := tracker.Fold(id); slices.Contains(m.labelsAll, folded) || slices.Contains(m.labelsAny, folded) {
		return true
	}
	return m.when != nil && tracker.ContainsFold(m.when.labelTexts, id)
}

// holdsPlace reports whether the card is where the subscription requires it to be. For an event trigger, on.board and
// on.to describe the event instead.
func (m *Matcher) holdsPlace(s *tracker.Snapshot) bool {
	if m.sub.Timed() {
		return m.inPlace(s) && !m.Finished(s) && !m.onRetiredBoard(s)
	}
	boardIsState := !m.onEvent || m.sub.Type().SelectsCards()
	return !boardIsState || m.isOwnBoard(s.BoardID)
}

// TimerEvent is trigger.TimerEvent for a card that a save of the subscription finds in place. With idle, the timer
// counts from the card's last activity or action, so that an action's warning keeps its grace period. It also counts
// from a bot's later move or label, with which the conditions may have become true (W17, waits).
func (m *Matcher) TimerEvent(card *tracker.Card) trigger.Event {
	e := trigger.TimerEvent(m.sub, card)
	if !m.sub.IdleTimed() {
		return e
	}
	start := duration.Later(m.activeOrRelabeled(card), card.LastActedOn())
	if n := len(card.Moves); n > 0 {
		start = duration.Later(start, card.Moves[n-1].At)
	}
	if start.Before(e.At) {
		e.StartedAt = start
	}
	return e
}

// Restarts reports whether the event starts an idle timer for its card, provided that none is waiting.
func (m *Matcher) Restarts(e *trigger.Event) bool {
	if !m.sub.IdleTimed() || !postponesIdle(e) || !m.acceptsMinor(e) {
		return false
	}
	holds, _ := m.HoldsFor(e, e.After) // Fires reports a failed evaluation
	return holds
}

// describeFinished adds the rule that a finished card is skipped, if it applies.
func (m *Matcher) describeFinished(v *Verdict, s *tracker.Snapshot) {
	if !m.Finished(s) {
		return
	}
	found := "one with a terminal label"
	if board := m.boards[s.BoardID]; board.IsTerminal(s.ColumnID) {
		found = "one in the terminal column " + quote(display.Of(board).Column(s.ColumnID))
	}
	v.add("finished", false, "an unfinished card", found, "it is finished")
}

// describeRetired adds the rule that the cards of a retired board are skipped, if it applies.
func (m *Matcher) describeRetired(v *Verdict, s *tracker.Snapshot) {
	if s != nil && m.onRetiredBoard(s) {
		v.add("retired", false, "a board that exists in the application", "one that the application has deleted", "its board is retired")
	}
}
