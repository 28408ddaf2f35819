package config

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// refreshAfterCrash is longer than the save of a board takes.
const refreshAfterCrash = time.Minute

// refreshBlocked has the scheduler check the tenant's blocked launches after a delay. No event
// reports that a column has become terminal, although that finishes its cards.
func (w BoardWriter) refreshBlocked(ctx context.Context, tenantID string, delay time.Duration) error {
	schedules := capability.Behind(w.Store, w.Clock).Schedules
	if schedules == nil {
		return nil
	}
	for range retry.Attempts(ctx) {
		subs, err := w.Store.Subscriptions().List(ctx, tenantID)
		complete := true
		for i := range subs {
			if s := &subs[i]; s.WaitForBlockers {
				moved, failed := schedules.ScheduleMove(ctx, s, s.Schedule.RefreshAt(w.Clock.Now().Add(delay)))
				complete = complete && moved
				err = errors.Join(err, failed)
			}
		}
		if complete || err != nil {
			return err
		}
	}
	return fmt.Errorf("refresh the blocked launches of %s: %w", tenantID, tracker.ErrConflict)
}
