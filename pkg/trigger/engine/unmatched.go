package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A conditional write that matches nothing has usually lost a race, and the winner continues the work.
// If nobody has changed the document, the work is stuck. The functions here tell the two apart, for
// callers that don't repeat the write until it matches.

// comparedFields are the fields of a row that EffectUpdateMany compares.
var comparedFields = []string{"tenant_id", "state", "claim_id", "updated_at", "announce_at"}

// updateAsRead is EffectUpdateMany, but returns an error if it has skipped a row that has not changed.
func updateAsRead(ctx context.Context, outbox trigger.EffectOutbox, rows []trigger.Effect, step trigger.Step) (int, error) {
	n, err := outbox.EffectUpdateMany(ctx, rows, step)
	if err != nil {
		return n, err
	}
	return n, checkSkipped(ctx, outbox, rows, step, n)
}

// checkSkipped returns an error if a step that matched n rows of one tenant has skipped one that has not
// changed. It reads nothing if none was skipped.
func checkSkipped(ctx context.Context, outbox trigger.EffectOutbox, rows []trigger.Effect, step trigger.Step, n int) error {
	read := make(map[string]*trigger.Effect)
	var ids []string
	for i := range rows {
		if step.Allows(&rows[i]) {
			read[rows[i].ID] = &rows[i]
			ids = append(ids, rows[i].ID)
		}
	}
	if n >= len(ids) {
		return nil
	}
	stored, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: rows[0].TenantID, IDs: ids, Fields: comparedFields})
	if err != nil {
		return err
	}
	unchanged := slices.DeleteFunc(stored, func(is trigger.Effect) bool {
		was := read[is.ID]
		return is.State != was.State || is.ClaimID != was.ClaimID || !is.UpdatedAt.Equal(was.UpdatedAt) || !is.AnnounceAt.Equal(was.AnnounceAt)
	})
	if len(unchanged) <= n { // a step may leave the compared fields of the rows that it matches as they are
		return nil
	}
	return notWritten("effect " + unchanged[0].ID)
}

// scheduleStore is the part of a store that moveSchedule uses.
type scheduleStore interface {
	trigger.Schedules
	Subscriptions() trigger.Table[trigger.Subscription]
}

// moveSchedule is ScheduleMove, but returns an error if it has skipped a subscription that has not changed.
func moveSchedule(ctx context.Context, store scheduleStore, sub *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	moved, err := store.ScheduleMove(ctx, sub, to)
	if moved || err != nil {
		return moved, err
	}
	is, err := store.Subscriptions().Get(ctx, sub.TenantID, sub.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return false, nil
	case err == nil && is.Revision == sub.Revision && is.Schedule.NextAt.Equal(sub.Schedule.NextAt):
		return false, notWritten("the schedule of " + sub.ID)
	}
	return false, err
}

func notWritten(what string) error {
	return fmt.Errorf("%s was not written, although it has not changed since it was read: run triggerd fsck", what)
}
