package lint

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfMove warns of a move that the connection may write, but that does less to an open issue than it suggests.
func warnOfMove(w *warnings, s *trigger.Subscription, field string, action editplan.Rewritten, n editplan.Connection) {
	sources := chain.Sources(s, action, n.Board)
	from := slices.IndexFunc(sources, func(c tracker.Column) bool { return !c.Terminal && !editplan.IsClosingColumn(n.Hook, c.ID) })
	if from < 0 || n.WhyNotWritten(editplan.Move) != "" {
		return
	}
	to := n.Board.Column(action.Move)
	plans := n.PlanMoves(&editplan.Change{To: to.ID}, n.Examples(sources[from].ID, nil)...)
	closes := slices.ContainsFunc(plans, func(p editplan.MovePlan) bool { return p.Closes })
	reachesIssue := slices.ContainsFunc(plans, func(p editplan.MovePlan) bool { return p.IsWritten() || !p.IsHidden() })
	fixed := editplan.HasFixedStatuses(n.Hook)
	statusesRead := n.Follow != nil && len(n.Follow.Statuses) > 0
	switch {
	case !fixed && to.Terminal && !closes:
		w.add(field, "leaves the issue open on %s: only the column %s closes it, and the connection's column for issues that are not planned",
			n.Hook.Title(), n.Board.ColumnTitle(n.Hook.Columns.Closed))
	case fixed && statusesRead && !reachesIssue:
		w.add(field, "changes only the card: no status on %s stands for the column %s", n.Hook.Title(), to.Title())
	}
	if editplan.IsClosingColumn(n.Hook, to.ID) {
		warnOfOpenPull(w, s, field, n.Hook)
	}
}

// warnOfOpenPull warns if a move to a closing column doesn't close a pull request that the trigger sees.
func warnOfOpenPull(w *warnings, s *trigger.Subscription, field string, hook *trigger.Hook) {
	seesPulls := hook.PullRequests && s.CardsSeen() != trigger.CardsIssues
	pull := editplan.Pull{Meant: s.On.Cards.NamesPulls() && s.Mode != trigger.ModePromote}
	why := pull.WhyStateStays(hook)
	if !seesPulls || why == "" {
		return
	}
	w.add(field, "leaves a pull request open on %s: %s", hook.Title(), why)
}

// warnOfLock warns of a lock or an unlock that a connection with a token can't write.
func (r *Tenant) warnOfLock(w *warnings, field string, a *trigger.CardAction, t BoardTracker) {
	if a.Lock == nil {
		return
	}
	n := editplan.Connection{Hook: t.Hook}
	if state, err := r.HookState(trigger.HookComparisonID(t.ID)); err == nil && state.Comparison != nil {
		n.Locks = state.Comparison.Locks
	}
	switch why := n.WhyNotWritten(editplan.Lock); {
	case why != "":
		w.add(field, "changes only the card: %s", why)
	case !t.info.ChecksLocks:
	case n.Locks == nil:
		w.add(field, "needs a repository admin on %s, and the connection %s has not checked its account yet", t.Title(), t.Name())
	case len(n.Locks.Denied) > 0:
		w.add(field, "needs a repository admin on %s: make the account of the connection %s an admin of %s", t.Title(), t.Name(), strings.Join(n.Locks.Denied, ", "))
	}
}
