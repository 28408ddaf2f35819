package match

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (f *faults) checkLeave(s *trigger.Subscription) {
	switch {
	case !slices.Contains([]trigger.OnLeave{"", trigger.LeaveKeep, trigger.LeaveCancel, trigger.LeaveStop}, s.OnLeave):
		f.add("on_leave", "must be %s, %s or %s", trigger.LeaveKeep, trigger.LeaveCancel, trigger.LeaveStop)
	case s.OnLeave == trigger.LeaveStop && !s.Launches():
		f.add("on_leave", "stop needs a bot's run, and this trigger starts none: use cancel")
	case s.OnLeave != "" && s.OnLeave != trigger.LeaveKeep && s.ScheduledOnce():
		f.add("on_leave", "can't be combined with on.schedule, which has no card")
	}
}

// MayLeave reports whether Departure can be true of the event for any row. It is cheap.
func (m *Matcher) MayLeave(e *tracker.BoardEvent) bool {
	b, a := e.Before, e.After
	switch {
	case b == nil || a == nil:
		return false
	case e.Action != nil && e.Action.Launch != "" && !e.IsUndo() && e.Kind != tracker.KindDeleted:
		return false
	case m.sub.On.BoardID != "" && m.sub.On.BoardID != b.BoardID:
		return false
	}
	trackerFieldsDiffer := b.Planning != a.Planning || b.PullRequest != a.PullRequest || b.Locked != a.Locked
	mayBreakWhen := m.sub.When != "" && (e.Kind == tracker.KindEdited || b.Due != a.Due || trackerFieldsDiffer)
	return e.Kind == tracker.KindDeleted || e.MayFinish() || mayBreakWhen ||
		(m.hasConditions() && (!slices.Equal(b.Labels, a.Labels) || !slices.Equal(b.Assignees, a.Assignees)))
}

func (m *Matcher) hasConditions() bool { return !noConditions(&m.sub.If) || m.sub.When != "" }

// Departure returns how the event takes the row's card away from the subscription, or nil (W6,
// conditions). board is the card's board after the event; it may be nil.
func (m *Matcher) Departure(row *trigger.Effect, e *tracker.BoardEvent, board *tracker.Board) *trigger.Departure {
	if !m.MayLeave(e) || row.Event.Kind == tracker.KindDeleted || !row.Precedes(e) || ownChange(row, e) {
		return nil
	}
	if m.ReadsFinished() && m.boards == nil && board != nil {
		m = m.WithBoards(map[string]*tracker.Board{board.ID: board})
	}
	left := &trigger.Departure{How: trigger.LeftByChange, By: e.Actor, At: e.At}
	takenBack := e.Kind == tracker.KindDeleted || (e.Moved() && m.takesBack(e, board)) || m.finishesByLabel(e, board)
	// Moving a card forward by hand does not end work that has begun.
	begun := row.Continues() || !row.LatestRun().StartedAt.IsZero()
	switch {
	case e.IsUndo() && (begun || !row.Unsent() || row.ResumesDeferred()): // (A5, undo)
		return nil
	case row.ResumesDeferred() && !takenBack: // only a stop ends a deferred launch
		return nil
	case e.Kind == tracker.KindDeleted:
		left.How = trigger.LeftByDeletion
	case takenBack && !e.Moved(): // a label has finished the card
	case takenBack, e.Moved() && !begun && (m.inColumn(e.Before) && !m.inColumn(e.After) || m.breaksConditions(row, e)):
		left.How = trigger.LeftByMove
		left.Column = display.Of(board).Column(e.After.ColumnID)
	case e.Moved() || !m.breaksConditions(row, e):
		return nil
	}
	// An open question whose process has exited is only a launch that waits for the answer.
	left.Stops = takenBack && !e.IsUndo() && (m.sub.LeavePolicy() == trigger.LeaveStop || row.LatestRun().Exited)
	if e.FromBoardID() != "" {
		left.Board = tracker.NameOf(e.After.BoardID)
	}
	return left
}

// ownChange reports whether the row or its run made the change, or a launch consumed a label.
func ownChange(row *trigger.Effect, e *tracker.BoardEvent) bool {
	unlabeled := e.Kind == tracker.KindUnlabeled && e.Actor.Via == ""
	switch {
	case e.ByRun != "":
		return e.ByRun == row.ID
	case e.Action != nil:
		return e.Action.Effect == row.ID || unlabeled && trigger.EffectEventID(e.Action.Effect) == trigger.EffectEventID(row.ID)
	case e.Actor.Kind == tracker.ActorBot && (e.Actor.ID == row.BotID || unlabeled && len(e.Cause.Chain) > 0):
		return true
	}
	// It came back from the tracker or from a mirror.
	return e.Actor.Kind != tracker.ActorHuman && e.Cause.Has(row.SubscriptionID, row.CardID)
}

// takesBack reports whether a move finishes the card, or is a person's move back to a column before
// the subscription's: the one that it names, or else its workingColumn. A round that moves no card is also
// taken back by a move to the first column. Any move off the subscription's board takes the card back.
func (m *Matcher) takesBack(e *tracker.BoardEvent, board *tracker.Board) bool {
	if e.FromBoardID() != "" && !m.isOwnBoard(e.After.BoardID) {
		return true
	}
	if board == nil {
		return false
	}
	index := func(id string) int {
		return slices.IndexFunc(board.Columns, func(c tracker.Column) bool { return c.ID == id })
	}
	to := index(e.After.ColumnID)
	own := slices.IndexFunc(board.Columns, func(c tracker.Column) bool {
		return c.ID == m.sub.On.To || m.sub.On.To == "" && slices.Contains(m.sub.If.Columns, c.ID)
	})
	// The columns of two boards have no order.
	movedBack := to >= 0 && e.ByPerson() && e.FromBoardID() == "" && to < index(e.Before.ColumnID)
	isRound := m.sub.Type() == ruletype.Command || m.sub.Rounds > 0
	working := m.workingColumn(board)
	worksInPlace := isRound && working == "" && m.sub.On.To == ""
	switch {
	case worksInPlace && movedBack && to == 0:
		return true
	case to < 0: // the column is retired
		return board.IsTerminal(e.After.ColumnID) && !m.namesColumn(e.After.ColumnID)
	case own >= 0 && m.inColumn(e.After):
		return false
	case own < 0:
		own = index(working)
	}
	return board.Columns[to].Terminal || (movedBack && to < own)
}

// finishesByLabel reports whether the event finishes the card with a label that the subscription does not name.
func (m *Matcher) finishesByLabel(e *tracker.BoardEvent, board *tracker.Board) bool {
	labels := board.TerminalLabels(e.After.Labels)
	if len(labels) == 0 || board.IsFinished(e.Before.ColumnID, e.Before.Labels) {
		return false
	}
	namesColumn := board.IsTerminal(e.After.ColumnID) && m.namesColumn(e.After.ColumnID)
	return !namesColumn && !slices.ContainsFunc(labels, m.namesLabel)
}

// workingColumn returns the id of the column to which the start of a run moves its card, or "".
func (m *Matcher) workingColumn(board *tracker.Board) string {
	if started := m.sub.Then.Started; started != nil {
		if column, err := board.FindColumn("move", started.Move); err == nil {
			return column.ID
		}
	}
	return ""
}

// inColumn reports whether the card is on the subscription's board and in its column, if it names them.
func (m *Matcher) inColumn(s *tracker.Snapshot) bool {
	return m.inPlace(s) && m.holdsColumns(&cardFacts{s: s})
}

// breaksConditions reports whether the conditions other than the column held before the event, and
// not after it. Labels that the row consumed count as being on the card. If `when` can't be
// evaluated, nothing is cancelled.
func (m *Matcher) breaksConditions(row *trigger.Effect, e *tracker.BoardEvent) bool {
	fired := row.Event
	holds := func(s tracker.Snapshot) (bool, error) {
		if row.ConsumeMarked {
			s.Labels = slices.Concat(s.Labels, row.Consume)
		}
		c := &cardFacts{s: &s}
		if !m.holdsAll(c) || !m.holdsNone(c) || !m.holdsAny(c) || !m.holdsAssignees(c) {
			return false, nil
		}
		return m.whenHolds(m.Seen(NewFacts(&fired)), c)
	}
	was, _ := holds(*e.Before)
	if e.Body != nil && m.needsBody() {
		fired.Body = e.Body
	}
	is, err := holds(*e.After)
	return was && !is && err == nil
}
