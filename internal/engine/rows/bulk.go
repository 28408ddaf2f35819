package rows

import (
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// IsBulk reports whether the rows of an event are bulk work (W31, people go first). A digest is not.
func IsBulk(e *trigger.Event) bool { return e.CardID != "" && bulkwork.Is(e.Bulk) }

// WritesInBulk reports whether writing an event's change to a tracker is bulk work.
func WritesInBulk(e *trigger.Event) bool { return IsBulk(e) || e.FollowsTimer }

// IsTimedDo reports whether the row is a timer's `do`, or a `do` that reacts to one on a connected card.
func IsTimedDo(row *trigger.Effect) bool {
	return row.Job() == trigger.JobDo && (row.Timer != "" || row.Event.FollowsTimer)
}

// PacedLane returns the lane in which a due `do` waits for its card's connection; "" if the row belongs in no such lane.
// Any number of timers can fall due at once, however they began.
func PacedLane(row *trigger.Effect, card *tracker.Card, hooks []trigger.Hook) string {
	paced := IsTimedDo(row) || (row.Bulk && row.Job() == trigger.JobDo)
	if !paced || bulkwork.IsIssuesLane(row.Lane) {
		return ""
	}
	hook := editplan.HookFor(hooks, card.Snapshot(), (*trigger.Hook).HasToken)
	if hook == nil {
		return ""
	}
	return BulkActionLane(row, hook)
}

// BulkActionLane returns the lane of a bulk action. hook writes its changes to a tracker, and may be nil.
func BulkActionLane(row *trigger.Effect, hook *trigger.Hook) string {
	lane := bulkwork.Lane{Kind: bulkwork.Actions}
	if hook != nil {
		lane.HookID = hook.ID
	}
	if row.Job() == trigger.JobDo { // `then` continues while its trigger is paused
		lane.SubscriptionID = row.SubscriptionID
	}
	return lane.Name()
}

// hookLane returns the lane of a row that writes to a tracker.
func hookLane(kind bulkwork.Kind, hookID string, bulk bool) string {
	if bulk {
		return bulkwork.Lane{Kind: kind, HookID: hookID}.Name()
	}
	return trigger.LaneHook(hookID)
}
