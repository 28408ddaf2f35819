// Package unblock releases blocked launches after a change of a board (W17, waits).
package unblock

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// refreshAfterCrash is longer than the save of a board takes.
const refreshAfterCrash = time.Minute

// After calls save, which makes a column terminal, and then has the tenant's blocked launches checked. No event
// reports such a change, although it finishes the column's cards.
func After(ctx context.Context, store trigger.Store, tenantID string, save func() error) error {
	// The first request is for a crash after the save. So the second one may fail.
	if err := refresh(ctx, store, tenantID, refreshAfterCrash); err != nil {
		return err
	}
	defer func() { _ = refresh(ctx, store, tenantID, 0) }()
	return save()
}

// refresh has the scheduler check the tenant's blocked launches after a delay.
func refresh(ctx context.Context, store trigger.Store, tenantID string, delay time.Duration) error {
	for range retry.Attempts(ctx) {
		subs, err := store.Subscriptions().List(ctx, tenantID)
		complete := true
		for i := range subs {
			if s := &subs[i]; s.WaitForBlockers {
				moved, failed := store.ScheduleMove(ctx, s, s.Schedule.RefreshAt(store.Now().Add(delay)))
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
