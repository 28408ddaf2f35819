package lint

import (
	"strings"

	"github.com/triggerd/triggerd/internal/service/writestate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfPullMove warns of a move that closes an issue, but not a pull request that the trigger sees.
func warnOfPullMove(w *warnings, s *trigger.Subscription, field, columnID string, t BoardTracker) {
	seesPulls := t.PullRequests && s.On.Cards != trigger.CardsIssues
	if !seesPulls || t.Writes.Moves == trigger.Off || !writestate.IsClosingColumn(t.Hook, columnID) {
		return
	}
	pull := writestate.Pull{Meant: s.On.Cards.NamesPulls() && s.Mode != trigger.ModePromote}
	why := pull.WhyStateStays(t.Hook)
	if why == "" {
		return
	}
	if s.On.Cards == "" {
		why += ". To leave pull requests alone, set on.cards: issues"
	}
	w.add(field, "leaves a pull request open on %s: %s", t.Title(), why)
}

// warnOfLock warns of a lock or an unlock that a connection with a token can't write.
func (r *Tenant) warnOfLock(w *warnings, field string, a *trigger.CardAction, t BoardTracker) {
	if a.Lock == nil {
		return
	}
	n := writestate.Connection{Hook: t.Hook}
	if state, err := r.HookState(trigger.HookComparisonID(t.ID)); err == nil && state.Comparison != nil {
		n.Locks = state.Comparison.Locks
	}
	switch why := n.WhyOnlyOnBoard(&writestate.Change{}, writestate.Lock); {
	case why != "":
		w.add(field, "changes only the card: %s", why)
	case !writestate.ChecksLocks(t.Hook):
	case n.Locks == nil:
		w.add(field, "needs a repository admin on %s, and the connection %s has not checked its account yet", t.Title(), t.Name())
	case len(n.Locks.Denied) > 0:
		w.add(field, "needs a repository admin on %s: make the account of the connection %s an admin of %s", t.Title(), t.Name(), strings.Join(n.Locks.Denied, ", "))
	}
}
