package archive

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Schedule is a trigger with a scheduled time that may have fired since the backup, and will fire after the restore.
type Schedule struct {
	TenantID, Name string
	// At is the latest such time.
	At time.Time
}

// prepareTriggers notes a tenant's schedules that may repeat. If a trigger opens issues, it also records the restore.
func (r *Restore) prepareTriggers(ctx context.Context, store trigger.Store, tenantID string) error {
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return fmt.Errorf("read the triggers of %s: %w", tenantID, err)
	}
	recordsRestore := false
	for i := range subs {
		s := &subs[i]
		if at := repeatedTime(s, store.Now()); !at.IsZero() {
			r.Schedules = append(r.Schedules, Schedule{TenantID: tenantID, Name: s.Name(), At: at})
		}
		for _, action := range s.Actions() {
			recordsRestore = recordsRestore || (action.Create != nil && action.Create.Issue)
		}
	}
	if !recordsRestore {
		return nil
	}
	return restored.Record(ctx, store, tenantID, r.BeganAt)
}

// repeatedTime returns the latest time of a schedule that has passed since the backup, or else that of a sweep that
// was in progress. It returns zero if the trigger will fire for neither.
func repeatedTime(s *trigger.Subscription, now time.Time) time.Time {
	if !s.Type().Scheduled() || s.Disabled {
		return time.Time{}
	}
	schedule, err := s.On.Cron()
	if err != nil { // only a newer version knows it
		return time.Time{}
	}
	if next := s.Schedule.NextAt; !next.IsZero() && !next.After(now) {
		last := schedule.Last(next, now)
		if s.Missed != trigger.MissedSkip || now.Sub(last) <= time.Minute {
			return last
		}
	}
	if s.Schedule.Sweep.Active() {
		return s.Schedule.Sweep.At
	}
	return time.Time{}
}
