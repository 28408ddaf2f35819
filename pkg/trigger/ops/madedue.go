package ops

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// overdueCountTime is the longest that counting its overdue timers delays the saving of a trigger.
const overdueCountTime = 3 * time.Second

// ForeseeOverdue says how many timers a save makes due; nil if it makes none due. was is nil for a new trigger. Call it
// before the save.
func ForeseeOverdue(ctx context.Context, store trigger.Store, was, next *trigger.Subscription) []string {
	keepsTimer := was != nil && was.Timer.ID == next.Timer.ID
	countsFromNow := !next.IdleTimed() && next.Timer.First == ""
	if next.Timer.ID == "" || keepsTimer || countsFromNow {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, overdueCountTime)
	defer cancel()
	overdue := 0
	err := plan.Timers(ctx, store, next, "", func(timer *plan.Firing) {
		if timer.Overdue {
			overdue++
		}
	})
	if err != nil && overdue == 0 {
		return []string{"the timers could not be counted: any that are overdue fire ten minutes after the save"}
	}
	return overdueLines(overdue, err != nil)
}

// overdueLines returns the line about the timers that a save makes due; nil if there are none.
func overdueLines(overdue int, isCut bool) []string {
	switch {
	case overdue == 0:
		return nil
	case isCut:
		return []string{"at least " + wording.Overdue(overdue)}
	}
	return []string{wording.Overdue(overdue)}
}
