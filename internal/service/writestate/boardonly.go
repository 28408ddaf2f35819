// Package writestate says what becomes of the changes of connected cards: they are written to the tracker, stay only
// on the board, or fail. It derives that from events, connections and write-back rows, and stores nothing.
package writestate

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Part is a part of a change. Its value names it in a sentence.
type Part string

// The parts of a change.
const (
	Move      Part = "the move"
	Labels    Part = "the change of labels"
	Assignees Part = "the change of assignees"
	Comment   Part = "the comment"
	Text      Part = "the new text"
	Due       Part = "the due date"
	Lock      Part = "the change of the lock"
	Blockers  Part = "the change of blockers"
	Deletion  Part = "the deletion"
)

// options has the option of a connection's writes for each part that can be written.
var options = map[Part]string{Move: "moves", Labels: "labels", Assignees: "assignees", Comment: "comments"}

// Change is a change that is made to an issue's card in triggerd.
type Change struct {
	Parts []Part
	// From and To are the columns of a Move. In a forecast, either may be unknown.
	From, To        string
	ByAction, ByRun bool
	// Pull is nil for an issue.
	Pull *Pull
}

// ChangeOf returns an event's change. It has no parts for a local card, or if the tracker has reported the event.
func ChangeOf(e *tracker.BoardEvent) (c Change) {
	before, after := e.Before, e.After
	if before == nil || after == nil {
		return c
	}
	if after.External == nil || e.Actor.Via != "" {
		return c
	}
	c = Change{From: before.ColumnID, To: after.ColumnID, Pull: PullOf(after, meansPull(e)), ByAction: e.Action != nil, ByRun: e.ByRun != ""}
	if e.Kind == tracker.KindDeleted {
		c.Parts = []Part{Deletion}
		return c
	}
	edited := e.Kind == tracker.KindEdited || slices.Contains(e.Contains, tracker.KindEdited)
	c.add(Move, e.Moved())
	c.add(Labels, !sameNames(before.Labels, after.Labels))
	c.add(Assignees, !slices.Equal(before.Assignees, after.Assignees))
	c.add(Comment, e.CommentID != "")
	c.add(Text, edited && !e.DueOnly)
	c.add(Due, before.Due != after.Due)
	c.add(Lock, e.ChangesLock())
	c.add(Blockers, !sameNames(before.BlockedBy, after.BlockedBy))
	return c
}

func (c *Change) add(part Part, changed bool) {
	if changed {
		c.Parts = append(c.Parts, part)
	}
}

func sameNames(a, b []string) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(name string) bool { return !tracker.ContainsFold(b, name) })
}

// Connection has what decides whether a change is written.
type Connection struct {
	// Hook is nil if no connection of the card's board is for its tracker.
	Hook *trigger.Hook
	// Board and Statuses are needed only for a Move.
	Board    *tracker.Board
	Statuses []trigger.HookStatus
	// Locks is needed only for a Lock. It is nil if it is unknown.
	Locks *trigger.HookLocks
}

// WhyOnlyOnBoard returns why a part of a change stays on the board, or "" if the connection writes it.
func (n Connection) WhyOnlyOnBoard(c *Change, part Part) string {
	if why := c.whyNeverWritten(part); why != "" {
		return why
	}
	hook := n.Hook
	if hook == nil {
		return "the board has no connection to the issue's tracker"
	}
	switch {
	case !hook.HasToken():
		return "the connection " + hook.Name() + " only receives webhooks"
	case actionfield.IsOff(hook.Writes, options[part]):
		return "the connection " + hook.Name() + " has writes." + options[part] + ": off"
	case part == Lock:
		return n.whyLockIsNotWritten()
	case part == Move:
		return n.whyColumnIsNotShown(c)
	}
	return ""
}

// whyNeverWritten is WhyOnlyOnBoard for the reasons that no configuration changes.
func (c *Change) whyNeverWritten(part Part) string {
	switch {
	case part == Text:
		return "triggerd writes no titles or descriptions to the tracker"
	case part == Due:
		return "triggerd writes no due dates to the tracker"
	case part == Blockers:
		return "triggerd writes no blockers to the tracker"
	case part == Deletion:
		return "triggerd deletes no issues"
	case part == Assignees && !c.ByAction:
		return "triggerd writes only the assignees that triggers change"
	case part == Comment && !c.ByAction && !c.ByRun:
		return "triggerd posts only the comments of triggers and runs"
	}
	return ""
}

// whyColumnIsNotShown is WhyOnlyOnBoard for a move that the connection may write.
func (n Connection) whyColumnIsNotShown(c *Change) string {
	if n.Board == nil || n.Board.Column(c.To) == nil {
		return ""
	}
	closes := IsClosingColumn(n.Hook, c.To)
	to := n.Board.Column(c.To)
	from := n.Board.Column(c.From)
	staysFinished := from != nil && from.Terminal && to.Terminal
	byLabel := n.Hook.StatusLabels != ""
	hasStatus := slices.ContainsFunc(n.Statuses, func(s trigger.HookStatus) bool { return s.Column == c.To })
	reopens := func(id string) bool {
		return slices.ContainsFunc(n.Statuses, func(s trigger.HookStatus) bool { return s.Column == id && s.Reopens })
	}
	wouldReopen := staysFinished && reopens(c.To) && !reopens(c.From)
	wasFinished := IsClosingColumn(n.Hook, c.From) || (from != nil && from.Terminal)
	whyStateStays := c.Pull.WhyStateStays(n.Hook)
	switch {
	case hasStatus && !byLabel && !wouldReopen:
		return ""
	case whyStateStays != "" && (closes || (wasFinished && !staysFinished)):
		return whyStateStays
	case closes, c.To == n.Hook.Columns.Open:
		return ""
	case staysFinished:
		return n.Hook.Title() + " can't show this column for a closed issue"
	case hasStatus, CanHaveLabel(n.Hook, to.Title()):
		return ""
	}
	return "no status on " + n.Hook.Title() + " stands for this column"
}

// CanHaveLabel reports whether a status label can stand for the column with a title. A slash would end the label's scope.
func CanHaveLabel(hook *trigger.Hook, title string) bool {
	return hook.StatusLabels != "" && !strings.Contains(title, "/")
}

// Notes returns a clause for each part of a change that stays on the board.
func (n Connection) Notes(c *Change) (notes []string) {
	for _, part := range c.Parts {
		if why := n.WhyOnlyOnBoard(c, part); why != "" {
			notes = append(notes, note(part, why))
		}
	}
	return notes
}

func note(part Part, why string) string { return string(part) + " is only on the board: " + why }

// Disables reports whether a hook's settings keep a part of a change on the board that other settings would write.
func Disables(hook *trigger.Hook, c *Change) bool {
	return slices.ContainsFunc(c.Parts, func(part Part) bool {
		return c.whyNeverWritten(part) == "" && Connection{Hook: hook}.WhyOnlyOnBoard(c, part) != ""
	})
}
