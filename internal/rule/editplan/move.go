package editplan

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MovePlan is what the move of a card does to its issue or pull request.
type MovePlan struct {
	// Writes are in the order in which write-back sends them.
	Writes          []Write
	Closes, Reopens bool
	// MayClose is set with Closes, and also if a project's workflow or a status that is not known may close the issue.
	MayClose bool
	// WhyNotShown says why the issue doesn't show the column afterwards; "" if it does.
	WhyNotShown string
}

const (
	// moveWritesMax is more than a move needs, which is a state and a status.
	moveWritesMax = 4
	// createdStatus stands for the id of a status label that write-back has yet to create.
	createdStatus = "(created)"
)

// PlanMove plans the move of an issue's card to a column. It starts from the card's mirror, so the card may be in
// that column already. meant is as in Pull. The plan is zero if the column is unknown.
func (n Connection) PlanMove(card *tracker.Card, columnID string, meant bool) (plan MovePlan) {
	plan.WhyNotShown = n.WhyNotWritten(Move)
	to := n.column(columnID)
	if plan.WhyNotShown != "" || to == nil {
		return plan
	}
	whyStateStays := PullOf(card.Snapshot(), meant).WhyStateStays(n.Hook)
	m := n.mapping(to)
	m.ClosesPulls = whyStateStays == ""
	moved := &tracker.Card{BoardID: card.BoardID, ColumnID: to.ID, External: card.External, PullRequest: card.PullRequest}
	moved.Upstream.Facts = make(map[string]tracker.Fact)
	maps.Copy(moved.Upstream.Facts, card.Upstream.Facts)
	plan.Writes = n.playWrites(m, moved)

	wasOpen := IsOpen(card)
	plan.Closes = wasOpen && !IsOpen(moved)
	plan.Reopens = !wasOpen && IsOpen(moved)
	plan.MayClose = plan.Closes || (wasOpen && !card.External.PullRequest && n.mayCloseUnseen(to))
	needsOtherState := m.Closes(to.ID) || (!wasOpen && !to.Terminal)
	switch {
	case m.ShowsColumn(moved):
	case whyStateStays != "" && needsOtherState:
		plan.WhyNotShown = whyStateStays
	case !wasOpen && to.Terminal:
		plan.WhyNotShown = n.Hook.Title() + " can't show this column for a closed issue"
	default:
		plan.WhyNotShown = "no status on " + n.Hook.Title() + " stands for this column"
	}
	return plan
}

// mapping returns the Mapping with which write-back writes a move to a column, once it has created a missing status label.
func (n Connection) mapping(to *tracker.Column) *Mapping {
	hook := n.Hook
	m := &Mapping{
		BoardID: hook.BoardID, OpenColumn: hook.Columns.Open, ClosedColumn: hook.Columns.Closed, NotPlannedColumn: hook.Columns.NotPlanned,
		Terminals: Terminals(n.Board), Project: ProjectOf(hook, n.Follow), StatusIsLabel: trackercap.Of(hook.Provider).StatusIsLabel,
	}
	if m.LacksStatusFor(to.ID) && CanHaveLabel(hook, to.Title()) {
		m.Project = new(*m.Project)
		m.Project.Statuses = append(slices.Clip(m.Project.Statuses), trigger.HookStatus{ID: createdStatus, Column: to.ID})
	}
	return m
}

// playWrites applies to a card's mirror each write that its column needs, as if the tracker accepted them all.
func (n Connection) playWrites(m *Mapping, card *tracker.Card) (writes []Write) {
	up := &card.Upstream
	for range moveWritesMax {
		unsent := m.UnsentMove(card)
		if len(unsent) == 0 || m.Withholds(card, unsent[0]) {
			break
		}
		w := unsent[0]
		writes = append(writes, w)
		if w.Field == WriteState {
			StoreFact(up, FactState, tracker.Fact{Value: strings.TrimPrefix(w.Value, StateOpen)})
			continue
		}
		StoreFact(up, m.StatusKey(), tracker.Fact{Value: w.Value})
		if trackercap.Of(n.Hook.Provider).StatusCloses {
			StoreFact(up, FactState, tracker.Fact{Value: m.stateWithStatusOf(card.ColumnID)})
		}
	}
	return writes
}

// stateWithStatusOf returns the state that a column's status gives an issue, on a tracker where it does; "" for open.
func (m *Mapping) stateWithStatusOf(columnID string) string {
	closes := !m.statusReopens(columnID)
	if !slices.ContainsFunc(m.Project.Statuses, func(s trigger.HookStatus) bool { return s.Reopens }) { // an older version has stored them
		closes = m.Closes(columnID) || slices.Contains(m.Terminals, columnID)
	}
	if closes {
		return StateClosed
	}
	return ""
}

// mayCloseUnseen reports whether a move to a column may close an issue in a way that the planned writes don't show.
func (n Connection) mayCloseUnseen(to *tracker.Column) bool {
	statusesUnknown := HasFixedStatuses(n.Hook) && n.Follow == nil
	finishes := to.Terminal || IsClosingColumn(n.Hook, to.ID)
	return finishes && (n.Hook.Project != "" || statusesUnknown)
}
