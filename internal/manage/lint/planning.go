package lint

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warnOfPlanning warns of planning fields that no tracker of the subscription's board has, unless it only tests them with has.
func (r *Tenant) warnOfPlanning(w *warnings, s *trigger.Subscription) {
	for _, field := range tracker.PlanningFields() {
		uses := slices.DeleteFunc(variableUses(s, exprtext.Path("card."+field), exprtext.Path("event.before."+field)), variableUse.tested)
		if len(uses) == 0 {
			continue
		}
		trackers, known := r.TrackersOf(s.On.BoardID)
		switch use := uses[0]; {
		case !known, slices.ContainsFunc(trackers, func(t BoardTracker) bool { return slices.Contains(t.info.Planning, field) }):
		case len(trackers) > 0:
			w.add(use.field, "reads %s, which is empty for all cards: issues on %s have no %s. Use a label instead", use.Path, trackers[0].Title(), field)
		default:
			w.add(use.field, "reads %s, which is empty for local cards, and %s has no tracker. Use a label instead", use.Path, scopeOf(s))
		}
	}
}
