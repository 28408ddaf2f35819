package rows

import (
	"github.com/triggerd/triggerd/internal/base/bulkwork"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// IsBulk reports whether the rows of an event are bulk work (W31, people go first). A digest is not.
func IsBulk(e *trigger.Event) bool { return e.CardID != "" && bulkwork.Is(e.Bulk) }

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

// hookLane returns the lane of a row that writes to a tracker for an event.
func hookLane(kind bulkwork.Kind, hookID string, e *trigger.Event) string {
	if IsBulk(e) {
		return bulkwork.Lane{Kind: kind, HookID: hookID}.Name()
	}
	return trigger.LaneHook(hookID)
}
