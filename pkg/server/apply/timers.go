package apply

import (
	"slices"

	"github.com/triggerd/triggerd/internal/handover"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planTimer decides who starts a listed timer for the existing cards: the scheduler's backfill, or the handover if the
// file only renames the timer (A6, policies). was is nil for a new trigger.
func (t *tenantPlan) planTimer(c *Change, was, next *trigger.Subscription) {
	if next.Timer.ID == "" {
		return
	}
	p := &t.policy
	isFormer := func(s *trigger.Subscription) bool { return handover.SameTimer(s, next) && s.Schedule.Backfill.Done }
	former := slices.IndexFunc(p.dropped, isFormer)
	isRunning := func(s *trigger.Subscription) bool { return s.Timed() && !isRetired(s) }
	hasUnfinishedHandover := func(s *trigger.Subscription) bool { return !s.DroppingSince.IsZero() && handover.SameTimer(s, was) }
	switch starts := was == nil || was.Disabled; {
	case starts && former >= 0 && t.wholeStore() != nil:
		next.Schedule.Backfill.Done = true
		c.notef("replaces %s, whose running timers count from zero again. To rename a timer without that, change only its title", p.dropped[former].Name())
	case starts && slices.ContainsFunc(p.dropped, isRunning):
		c.notef("counts from zero, and also fires for matching cards on which a dropped timer has fired. To rename a timer without that, change only its title")
	case !starts && former < 0 && slices.ContainsFunc(slices.Concat(p.dropped, p.relisted), hasUnfinishedHandover):
		// The file has changed since an interrupted rename, so the handover may not recognize the timer.
		next.Schedule.Backfill = trigger.Backfill{}
		next.Timer.Previous = nil
	}
}
