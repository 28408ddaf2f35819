package editplan

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Connection has what decides whether a change is written.
type Connection struct {
	// Hook is nil if no connection of the card's board is for its tracker.
	Hook *trigger.Hook
	// Board and Follow are needed only for a move or a status label, and Locks only for a lock. nil means unknown.
	Board  *tracker.Board
	Follow *trigger.HookFollow
	Locks  *trigger.HookLocks
}

// HookFor returns the usable hook of a card's board that is for the card's issue, or nil. Of several, it is always the same one.
func HookFor(hooks []trigger.Hook, card *tracker.Snapshot, usable func(*trigger.Hook) bool) (found *trigger.Hook) {
	if card.External == nil {
		return nil
	}
	for i := range hooks {
		h := &hooks[i]
		switch {
		case h.BoardID != card.BoardID || !usable(h) || !h.Hosts(card.External):
		case h.Follows(card.External.Repo):
			return h
		case found == nil: // the issue may be on its project, or the repository has another name now
			found = h
		}
	}
	return found
}

// HookOf is HookFor among all hooks. It prefers one that serves the repository, and then one with a token.
func HookOf(hooks []trigger.Hook, card *tracker.Snapshot) *trigger.Hook {
	return cmp.Or(
		HookFor(hooks, card, func(h *trigger.Hook) bool { return h.Serves(card.External) && h.HasToken() }),
		HookFor(hooks, card, func(h *trigger.Hook) bool { return h.Serves(card.External) }),
		HookFor(hooks, card, (*trigger.Hook).HasToken),
		HookFor(hooks, card, func(*trigger.Hook) bool { return true }),
	)
}

// HasStatuses reports whether plans depend on a hook's Follow.
func HasStatuses(hook *trigger.Hook) bool { return hook.StatusLabels != "" || HasFixedStatuses(hook) }

// HasFixedStatuses reports whether a hook's columns stand for statuses that triggerd can't create.
func HasFixedStatuses(hook *trigger.Hook) bool {
	return hook.Project != "" || trackercap.Of(hook.Provider).StatusCloses
}

// IsClosingColumn reports whether a column is the hook's for completed or for not planned issues.
func IsClosingColumn(hook *trigger.Hook, columnID string) bool {
	return columnID != "" && (columnID == hook.Columns.Closed || columnID == hook.Columns.NotPlanned)
}

// WithTerminals returns the board's columns, of which each that has closed issues is terminal. Otherwise sweeps and
// timers would treat those issues as open. The board must be known.
func (n Connection) WithTerminals() []tracker.Column {
	m := n.mapping(&tracker.Column{})
	byStatus := trackercap.Of(n.Hook.Provider).StatusCloses
	columns := slices.Clone(n.Board.Columns)
	for i, column := range columns {
		closes := m.Closes(column.ID) && column.ID != m.OpenColumn
		if byStatus && m.statusFor(column.ID) != nil {
			closes = m.stateWithStatusOf(column.ID) == StateClosed
		}
		columns[i].Terminal = column.Terminal || closes
	}
	return columns
}

// column returns nil if the board or the column is unknown.
func (n Connection) column(id string) *tracker.Column {
	if n.Board == nil {
		return nil
	}
	return n.Board.Column(id)
}

// WritesLock reports whether locking a card would lock its issue.
func (n Connection) WritesLock(card *tracker.Card) bool {
	return card.Upstream.Facts[FactLock].Value == "" && n.WhyNotWritten(Lock) == ""
}

// WhyNotWritten returns why the connection's settings or its server keep a part of any change on the board, or "".
func (n Connection) WhyNotWritten(part Part) string {
	hook := n.Hook
	switch {
	case hook == nil:
		return "the board has no connection to the issue's tracker"
	case !hook.HasToken():
		return "the connection " + hook.Name() + " only receives webhooks"
	case actionfield.IsOff(hook.Writes, options[part]):
		return "the connection " + hook.Name() + " has writes." + options[part] + ": off"
	case part != Lock:
	case !trackercap.Of(hook.Provider).Locks:
		return hook.Title() + " can't lock conversations"
	case n.Locks != nil && n.Locks.Unsupported:
		return "this version of " + hook.Title() + " has no API for locking"
	}
	return ""
}
