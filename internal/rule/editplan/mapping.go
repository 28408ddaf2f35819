package editplan

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The keys of some facts in tracker.Upstream. FactStatus is followed by the id of a project, if there is one.
const (
	FactState  = "state"
	FactReason = "state_reason"
	FactStatus = "status/"
	FactLock   = "lock"
)

// The states of an issue. Its fact has "" for StateOpen. Only GitHub records StateNotPlanned, and not for a pull request.
const (
	StateOpen       = "open"
	StateClosed     = "closed"
	StateNotPlanned = "not_planned"
)

// IsOpen reports whether a card's issue was open when triggerd last heard of it.
func IsOpen(card *tracker.Card) bool { return card.Upstream.Facts[FactState].Value == "" }

// StoreFact stores a fact, and a state as StateOf reads it.
func StoreFact(up *tracker.Upstream, key string, f tracker.Fact) {
	closesIssue := key == FactState && f.Value != "" && up.Facts[FactState].Value == ""
	if closesIssue { // a comparison skips finished cards, so it would never remove the mark
		retired.Forget(up)
	}
	if key == FactState && f.Value == "" {
		up.NotPlanned = false
	}
	switch {
	case key != FactState:
	case f.Value == StateNotPlanned:
		up.Facts[FactReason] = tracker.Fact{Value: StateNotPlanned, At: f.At}
		f.Value = StateClosed
	default:
		delete(up.Facts, FactReason)
	}
	up.Facts[key] = f
}

// Mapping relates the columns of a hook's board to the states and statuses of issues.
type Mapping struct {
	BoardID, OpenColumn, ClosedColumn string
	// NotPlannedColumn is empty if all closed issues are in ClosedColumn.
	NotPlannedColumn string
	// ClosesPulls is set if the move may close or reopen a pull request.
	ClosesPulls bool
	// Terminals has the ids of the board's terminal columns.
	Terminals []string
	// ClosingColumn is where the move that is being written has led, if that closes the issue and the card has moved on.
	ClosingColumn string
	// Project has the statuses with their columns; nil if the hook can have none.
	Project *trigger.HookFollow
	// StatusIsLabel is as in trackercap.Capabilities.
	StatusIsLabel bool
}

// ProjectOf returns Mapping.Project for a hook. follow may be nil.
func ProjectOf(hook *trigger.Hook, follow *trigger.HookFollow) *trigger.HookFollow {
	follow = cmp.Or(follow, &trigger.HookFollow{})
	knowsProject := hook.Project != "" && follow.Project == hook.Project && follow.ProjectID != ""
	if trackercap.Of(hook.Provider).Projects && !knowsProject {
		return nil
	}
	return follow
}

// Terminals returns Mapping.Terminals for a board.
func Terminals(board *tracker.Board) (ids []string) {
	for _, column := range board.Columns {
		if column.Terminal {
			ids = append(ids, column.ID)
		}
	}
	return ids
}

// Column returns the column of an issue: that of its status, if it has one, or of its state. If either says that the
// issue is not planned, that counts: a project's workflow calls every closed issue done.
func (m *Mapping) Column(status, state string) string {
	if state == StateNotPlanned || m.IsNotPlanned(m.StatusColumn(status)) {
		return m.NotPlannedColumn
	}
	if c := m.StatusColumn(status); c != "" && (!m.StatusIsLabel || state != StateClosed) {
		return c
	}
	if state == StateClosed {
		return m.ClosedColumn
	}
	return m.OpenColumn
}

// StatusColumn returns the column of a status of the project, or "".
func (m *Mapping) StatusColumn(id string) string {
	if m.Project != nil && id != "" {
		for _, s := range m.Project.Statuses {
			if s.ID == id {
				return s.Column
			}
		}
	}
	return ""
}

// StatusKey returns the key of the issue's status on the hook's project.
func (m *Mapping) StatusKey() string {
	if m.Project == nil {
		return FactStatus
	}
	return FactStatus + m.Project.ProjectID
}

// StateOf returns the state that the card's mirror has; "" if the issue is open.
func (m *Mapping) StateOf(card *tracker.Card) string {
	facts := card.Upstream.Facts
	if facts[FactState].Value == StateClosed && m.NotPlannedColumn != "" {
		return cmp.Or(facts[FactReason].Value, StateClosed)
	}
	return facts[FactState].Value
}

// IsNotPlanned reports whether a column is the NotPlannedColumn.
func (m *Mapping) IsNotPlanned(column string) bool {
	return column != "" && column == m.NotPlannedColumn
}

// Closes reports whether a column is that of completed or not planned issues.
func (m *Mapping) Closes(columnID string) bool {
	return columnID == m.ClosedColumn || m.IsNotPlanned(columnID)
}

// statusFor returns the write of the status that stands for a column; nil if there is none.
func (m *Mapping) statusFor(columnID string) []Write {
	if m.Project != nil {
		for _, s := range m.Project.Statuses {
			if s.Column == columnID {
				return []Write{{Field: WriteStatus, Value: s.ID}}
			}
		}
	}
	return nil
}

// statusReopens reports whether writing the status of a column would reopen a closed issue.
func (m *Mapping) statusReopens(columnID string) bool {
	return m.Project != nil && slices.ContainsFunc(m.Project.Statuses, func(s trigger.HookStatus) bool { return s.Column == columnID && s.Reopens })
}

// ShowsColumn reports whether the status and the state that are known of a card's issue stand for the card's column.
func (m *Mapping) ShowsColumn(card *tracker.Card) bool {
	state := m.StateOf(card)
	if m.IsNotPlanned(card.ColumnID) && state != "" && !card.PullRequest.Merged { // without a status, closing is all that the column asks for
		return true
	}
	return card.ColumnID == m.Column(card.Upstream.Facts[m.StatusKey()].Value, state)
}

// LacksStatusFor reports whether a column needs a status, because no state stands for it, and has none.
func (m *Mapping) LacksStatusFor(columnID string) bool {
	byState := columnID == m.OpenColumn || columnID == m.ClosedColumn
	return m.Project != nil && !byState && m.statusFor(columnID) == nil
}
