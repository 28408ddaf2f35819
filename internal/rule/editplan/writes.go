package editplan

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The fields that a Write can name.
const (
	WriteStatus   = "status"
	WriteState    = "state"
	WriteLabel    = "label"
	WriteAssignee = "assignee"
	WriteLock     = "lock"
)

// Write is a change of a card that its issue lacks.
type Write struct {
	Field string
	// Value is the id of the status ("" for none), "open", "closed" or StateNotPlanned, the name of the label, the
	// assignee's login, or the lock's reason.
	Value string
	// Off says that the label, the assignee or the lock is removed.
	Off bool
}

// UnsentMove returns how to bring the issue into the card's column: by the status that stands for
// the column, or else by its state. A closed issue loses the label of any other column. It stays closed, and
// keeps its reason, while its card is in a terminal column.
func (m *Mapping) UnsentMove(card *tracker.Card) []Write {
	status, state := card.Upstream.Facts[m.StatusKey()].Value, cmp.Or(m.StateOf(card), StateOpen)
	closed := state == StateClosed && card.ColumnID == m.ClosedColumn
	labelOutdated := m.StatusIsLabel && status != "" && m.StatusColumn(status) != m.ClosedColumn
	archived := state != StateOpen && card.ColumnID != m.ClosedColumn && slices.Contains(m.Terminals, card.ColumnID)
	want := StateOpen
	if card.ColumnID == m.ClosedColumn {
		want = StateClosed
	}
	setState := []Write{{Field: WriteState, Value: want}}
	switch {
	case card.BoardID != m.BoardID:
		return nil
	case state == StateOpen && m.hidesClosing(card.ColumnID):
		closing := *card
		closing.ColumnID = m.ClosingColumn
		return m.UnsentMove(&closing)
	case m.IsNotPlanned(card.ColumnID):
		return m.unsentNotPlanned(card, status, state)
	case m.writesPullState(card) && want != state && !archived: // no status closes or reopens a pull request
		return setState
	case closed && labelOutdated:
		return []Write{{Field: WriteStatus}}
	case card.ColumnID == m.Column(status, state):
		return nil
	case archived && (m.StatusIsLabel || m.StatusColumn(status) == card.ColumnID): // a status label tells the reason
		return nil
	case archived && m.statusReopens(card.ColumnID):
		return nil
	case archived:
		return m.statusFor(card.ColumnID)
	}
	if state == StateNotPlanned || (m.StatusIsLabel && want != state) {
		return setState
	}
	if setStatus := m.statusFor(card.ColumnID); setStatus != nil {
		return setStatus
	}
	switch {
	case m.StatusIsLabel && card.ColumnID == m.OpenColumn:
		return []Write{{Field: WriteStatus}}
	case want == state || m.StatusColumn(status) != "":
		return nil
	}
	return setState
}

// unsentNotPlanned is UnsentMove for a card in the NotPlannedColumn. The write that tells the reason comes first,
// so that the issue never looks completed.
func (m *Mapping) unsentNotPlanned(card *tracker.Card, status, state string) []Write {
	statuses := cmp.Or(m.Project, &trigger.HookFollow{}).Statuses
	own := slices.IndexFunc(statuses, func(s trigger.HookStatus) bool { return s.Column == card.ColumnID })
	keepsState := m.keepsState(card)
	hasReason := trackercap.Of(card.External.Provider).CloseReason && !keepsState
	switch {
	case keepsState && m.StatusIsLabel && state != StateNotPlanned: // the label would claim a closing
		return nil
	case card.External.PullRequest && m.StatusIsLabel && state == StateNotPlanned: // the missing merge tells the reason
		if status == "" || m.StatusColumn(status) == card.ColumnID {
			return nil
		}
		return []Write{{Field: WriteStatus}}
	case hasReason && state != StateNotPlanned:
		return []Write{{Field: WriteState, Value: StateNotPlanned}}
	case own >= 0 && statuses[own].ID != status:
		return []Write{{Field: WriteStatus, Value: statuses[own].ID}}
	case m.StatusIsLabel && state == StateOpen:
		return []Write{{Field: WriteState, Value: StateClosed}}
	}
	return nil
}

// hidesClosing reports whether a card has moved on from ClosingColumn to a terminal column that closes no issue.
func (m *Mapping) hidesClosing(columnID string) bool {
	if m.ClosingColumn == "" || m.Closes(columnID) {
		return false
	}
	statusCloses := !m.StatusIsLabel && m.statusFor(columnID) != nil && !m.statusReopens(columnID)
	return slices.Contains(m.Terminals, columnID) && !statusCloses
}

// writesPullState reports whether a card is a pull request that its column closes and reopens.
func (m *Mapping) writesPullState(card *tracker.Card) bool {
	return m.ClosesPulls && card.External.PullRequest && !card.PullRequest.Merged
}

// keepsState reports whether a card is a pull request that must be neither closed nor reopened.
func (m *Mapping) keepsState(card *tracker.Card) bool {
	return card.External.PullRequest && !m.writesPullState(card)
}

// Withholds reports whether an unsent write must not be sent, because it would close or reopen such a pull request.
func (m *Mapping) Withholds(card *tracker.Card, w Write) bool {
	return w.Field == WriteState && m.keepsState(card)
}
