package inbound

import (
	"context"
	"errors"
	"net/http"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// replayRows is how many of a tenant's failed rows are searched for a hook's.
	replayRows = 100
	// replaysMax is how often a row is replayed without a person.
	replaysMax = 3
	// replayedBy is the author of those replays in a row's history.
	replayedBy = "poll"
)

// ReplayFailed retries the rows of a hook that have failed because its connection did: look-ups, and
// writes whose token was rejected. Call it after a poll has shown that the connection works.
func ReplayFailed(ctx context.Context, store trigger.Store, hook *trigger.Hook) error {
	rows, err := connectionFailures(ctx, store, hook)
	if err != nil {
		return err
	}
	now := store.Now()
	for i := range rows {
		row := &rows[i]
		if row.State != trigger.StateFailed || replays(row) >= replaysMax {
			continue
		}
		_, err := trigger.Decide(ctx, store, trigger.Decision{
			TenantID: hook.TenantID, EffectID: row.ID, ID: uuid.NewString(), Action: trigger.ActionReplay, By: replayedBy, At: now,
		})
		if errors.As(err, new(*trigger.RefusedError)) { // a person has just decided
			continue
		}
		if err == nil {
			err = store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: hook.TenantID, Lane: trigger.LaneHook(hook.ID), Due: now}})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// connectionFailures returns the rows that ReplayFailed considers, with their histories.
func connectionFailures(ctx context.Context, store trigger.Store, hook *trigger.Hook) ([]trigger.Effect, error) {
	failed, err := store.EffectList(ctx, trigger.EffectQuery{
		TenantID: hook.TenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Newest: true, Limit: replayRows,
	}.Select(trigger.ViewSummary))
	var ids []string
	for i := range failed {
		row := &failed[i]
		rejected := wording.LastError(row.Errors).Status == http.StatusUnauthorized
		if row.Job().ForHook() && row.HookID == hook.ID && (row.Job() == trigger.JobLookUp || rejected) {
			ids = append(ids, row.ID)
		}
	}
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	return store.EffectList(ctx, trigger.EffectQuery{TenantID: hook.TenantID, IDs: ids, Newest: true, Limit: replayRows}.Select(trigger.ViewWhole))
}

// replays returns how often polls have replayed a row.
func replays(row *trigger.Effect) (n int) {
	for i := range row.History {
		if row.History[i].By == replayedBy {
			n++
		}
	}
	return n
}
