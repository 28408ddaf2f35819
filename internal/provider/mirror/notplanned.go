package mirror

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With a NotPlannedColumn, an issue on GitHub has a third state. It is stored as the state "closed" and a separate
// fact, because older versions take any other state for "open". On Gitea, the column's status label tells instead.
const (
	stateNotPlanned = provider.StateNotPlanned
	fieldReason     = "state_reason"
)

// closedState returns the state of a closed issue.
func (m *Mapping) closedState(card *tracker.Card, d *Change) string {
	switch {
	case m.NotPlannedColumn == "":
	case card.External.IsPullRequest():
		return m.closedPullState(card, d)
	case d.Issue.NotPlanned:
		return stateNotPlanned
	}
	return stateClosed
}

// stateOf returns the state that the card's mirror has; "" if the issue is open.
func (m *Mapping) stateOf(card *tracker.Card) string {
	facts := card.Upstream.Facts
	if facts[fieldState].Value == stateClosed && m.NotPlannedColumn != "" {
		return cmp.Or(facts[fieldReason].Value, stateClosed)
	}
	return facts[fieldState].Value
}

// storeFact stores a fact, and a state as stateOf reads it.
func storeFact(up *tracker.Upstream, key string, f tracker.Fact) {
	switch {
	case key != fieldState:
	case f.Value == stateNotPlanned:
		up.Facts[fieldReason] = tracker.Fact{Value: stateNotPlanned, At: f.At}
		f.Value = stateClosed
	default:
		delete(up.Facts, fieldReason)
	}
	up.Facts[key] = f
}

// sentOf returns a write as a card notes it.
func sentOf(w provider.Write) tracker.Sent {
	if w.Field == provider.WriteState && w.Value == stateNotPlanned {
		return tracker.Sent{Field: w.Field, Value: stateClosed, NotPlanned: true}
	}
	if w.Field == provider.WriteLock { // its echo may lack the reason
		return tracker.Sent{Field: w.Field, Off: w.Off}
	}
	return tracker.Sent{Field: w.Field, Value: w.Value, Off: w.Off}
}

func (m *Mapping) isNotPlanned(column string) bool {
	return column != "" && column == m.NotPlannedColumn
}

// columnAfterState returns the column of a card whose issue has changed its state.
func (g *merge) columnAfterState(c *tracker.Card, from, to string) string {
	status := g.fact(g.statusKey()).Value
	column := g.column(status, to)
	hasReason := from == stateNotPlanned || to == stateNotPlanned
	wasNotPlanned := g.isNotPlanned(c.ColumnID)
	labelTells := g.StatusIsLabel && g.follows(c) && !g.LacksStatusFor(c)
	closedAgain := from == to && to != ""
	switch {
	case !g.StatusIsLabel && !hasReason && g.statusColumn(status) != "":
		return c.ColumnID
	case g.StatusIsLabel && to != "" && c.PullRequest.Merged:
		return g.ClosedColumn // whatever status is left over from an earlier closing
	case wasNotPlanned && closedAgain && !labelTells:
		return c.ColumnID // Gitea without status labels can't show the column
	case wasNotPlanned && to == "" && (column == g.ClosedColumn || g.isNotPlanned(column)):
		return g.OpenColumn // the status is left over from the closing
	case g.StatusIsLabel && to == "" && g.isNotPlanned(column):
		return g.OpenColumn // likewise, if the card has left the column here, and that is not written back yet
	case g.StatusIsLabel && to != "" && g.isNotPlanned(g.statusColumn(g.d.Issue.Status.ID)):
		return g.NotPlannedColumn // the label's own change is still to come, and the card must not pass the closed column
	}
	return column
}

// columnAfterStatus returns the column of a card whose issue has changed its status.
func (g *merge) columnAfterStatus(c *tracker.Card, status string) string {
	column := g.column(status, g.fact(fieldState).Value)
	relabeled := g.d.Action == provider.Moved && g.d.Status != nil
	afterClosing := relabeled && g.d.Seq > g.fact(fieldState).Seq // a closing's webhook can overtake earlier changes
	wasNotPlanned := g.isNotPlanned(c.ColumnID) || (relabeled && g.isNotPlanned(g.statusColumn(g.d.Status.Was)))
	switch {
	case !g.StatusIsLabel || !wasNotPlanned:
	case !g.d.Issue.Closed:
		return g.column(status, "") // the reopening may be still to come, and the card must not pass the closed column
	case afterClosing && column == g.ClosedColumn && g.statusColumn(status) != column:
		return c.ColumnID // people change the label before they reopen an issue, which completes nothing
	}
	return column
}

// unsentNotPlanned is unsentMove for a card in the NotPlannedColumn. The write that tells the reason comes first,
// so that the issue never looks completed.
func (m *Mapping) unsentNotPlanned(card *tracker.Card, status, state string) []provider.Write {
	statuses := cmp.Or(m.Project, &trigger.HookFollow{}).Statuses
	own := slices.IndexFunc(statuses, func(s trigger.HookStatus) bool { return s.Column == card.ColumnID })
	keepsState := KeepsState(*m, card)
	hasReason := tracker.IsGitHub(card.External.Provider) && !keepsState
	switch {
	case keepsState && m.StatusIsLabel && state != stateNotPlanned: // the label would claim a closing
		return nil
	case hasReason && state != stateNotPlanned:
		return []provider.Write{{Field: provider.WriteState, Value: stateNotPlanned}}
	case own >= 0 && statuses[own].ID != status:
		return []provider.Write{{Field: provider.WriteStatus, Value: statuses[own].ID}}
	case m.StatusIsLabel && state == stateOpen:
		return []provider.Write{{Field: provider.WriteState, Value: stateClosed}}
	}
	return nil
}
