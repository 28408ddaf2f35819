package mirror

import (
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// With a NotPlannedColumn, an issue on GitHub has a third state. It is stored as the state "closed" and a separate
// fact, because older versions take any other state for "open". On Gitea, the column's status label tells instead.
const stateNotPlanned = provider.StateNotPlanned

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

// noteAbandoned records on the card and on its event that the issue is closed as not planned, if no column shows that.
// was is the card before the delivery; it and e may be nil.
func (g *merge) noteAbandoned(was *tracker.Card, e *tracker.BoardEvent) {
	card, d := g.card, g.d
	if g.NotPlannedColumn != "" || editplan.IsOpen(card) {
		return
	}
	justClosed := was == nil || editplan.IsOpen(was)
	reportsClose := d.Action == provider.Closed || (d.Issue.Closed && !d.Partial)
	switch up := &card.Upstream; {
	case card.PullRequest.Merged:
		up.NotPlanned = false
	case !reportsClose:
	case card.External.IsPullRequest() && justClosed:
		up.NotPlanned = g.firstPullState(card, d) == stateNotPlanned
	case card.External.IsPullRequest():
	case justClosed || !g.issueTime().Before(up.Seen):
		up.NotPlanned = d.Issue.NotPlanned
	}
	if e != nil {
		e.NotPlanned = card.Upstream.NotPlanned && e.ToColumn != "" && e.ToColumn == g.ClosedColumn
	}
}

func storeFact(up *tracker.Upstream, key string, f tracker.Fact) { editplan.StoreFact(up, key, f) }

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
	vanished := !relabeled && g.d.Action != provider.Closed       // as when somebody deletes the label from the repository
	wasNotPlanned := g.isNotPlanned(c.ColumnID) || (relabeled && g.isNotPlanned(g.statusColumn(g.d.Status.Was)))
	switch {
	case !g.StatusIsLabel || !wasNotPlanned:
	case !g.d.Issue.Closed:
		return g.column(status, "") // the reopening may be still to come, and the card must not pass the closed column
	case (afterClosing || vanished) && column == g.ClosedColumn && g.statusColumn(status) != column:
		return c.ColumnID // people change the label before they reopen an issue, which completes nothing
	}
	return column
}
