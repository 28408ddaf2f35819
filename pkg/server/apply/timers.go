package apply

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planTimer decides who starts a listed timer for the existing cards: the scheduler's backfill, or the handover if the
// file only renames the timer (A6, policies). was is nil for a new trigger.
func (t *tenantPlan) planTimer(c *Change, was, next *trigger.Subscription) {
	if next.Timer.ID == "" {
		return
	}
	if was != nil && was.Disabled {
		t.planEnabledTimer(c, was, next)
	}
	p := &t.policy
	isFormer := func(s *trigger.Subscription) bool { return handover.SameTimer(s, next) && s.Schedule.Backfill.Done }
	former := slices.IndexFunc(p.dropped, isFormer)
	isRunning := func(s *trigger.Subscription) bool { return s.Timed() && !isRetired(s) }
	hasUnfinishedHandover := func(s *trigger.Subscription) bool { return !s.DroppingSince.IsZero() && handover.SameTimer(s, was) }
	switch starts := was == nil || was.Disabled; {
	case starts && former >= 0:
		next.Schedule.Backfill.Done = true
		c.notef("replaces %s, and takes over its running timers", p.dropped[former].Name())
	case starts && slices.ContainsFunc(p.dropped, isRunning):
		c.notef("is a new timer, which also fires for matching cards on which a dropped timer has fired. To avoid that, rename and edit a timer in separate applies")
	case !starts && former < 0 && slices.ContainsFunc(slices.Concat(p.dropped, p.relisted), hasUnfinishedHandover):
		// The file has changed since an interrupted rename, so the handover may not recognize the timer.
		next.Schedule.Backfill = trigger.Backfill{}
		next.Timer.Previous = nil
	}
}

// planEnabledTimer keeps a timer that a policy has dropped from firing twice for a card.
func (t *tenantPlan) planEnabledTimer(c *Change, was, next *trigger.Subscription) {
	if dropped := !was.DroppedAt.IsZero() && was.DroppedAt.Equal(was.ChangedAt); !dropped {
		c.Details = append(c.Details, "all its timers start again")
		return
	}
	c.Details = append(c.Details, "its timers start again, except those that have fired")
	next.Timer.Restored = true
	former := *was
	former.Disabled = false
	former.Edited(t.now)
	if former.Timer.Digest == next.Timer.Digest {
		next.Timer.FiredUpTo = was.Timer.FiredUpTo
	}
}

// firedUpTo returns Timer.FiredUpTo for a trigger that is being dropped. That record outlasts the rows of its timers.
func firedUpTo(s *trigger.Subscription) time.Time {
	delay, _ := s.Delay() // it was validated when it was saved
	upTo := s.DroppingSince.Add(-delay)
	running := s.Timer.ID != "" && s.Schedule.Backfill.Done && !isPaused(s)
	if running && s.Timer.Since.Before(upTo) {
		return upTo
	}
	return s.Timer.FiredUpTo
}
