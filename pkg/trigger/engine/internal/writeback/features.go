package writeback

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// RequireFeatures keeps older replicas from a new write-back row that they would execute wrongly.
// usesLocks says that one of the tenant's triggers uses locks.
func RequireFeatures(row *trigger.Effect, hook *trigger.Hook, usesLocks bool) {
	e := &row.Event
	need := func(feature string, used bool) {
		if used {
			e.Requires = append(slices.Clip(e.Requires), feature)
		}
	}
	if e.Moved() { // the row writes the column that the card has by then
		rows.RequireNotPlanned(row, *hook)
		need(trigger.FeatureOwnPulls, e.After.External.IsPullRequest() && hook.Writes.ClosePullRequests == trigger.On)
	}
	writesLock := e.ChangesLock() && e.Actor.Via == ""
	// Release 0.7.0 would take a lock that is still being written for a part of the move.
	mayMeetLock := e.Moved() && usesLocks
	need(trigger.FeatureLocks, writesLock || mayMeetLock)
	need(trigger.FeatureAttribution, hook.OmitsAttribution(e))
}
