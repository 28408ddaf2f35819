package api

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// TriggersDay is what a tenant's triggers did in the last 24 hours.
type TriggersDay struct {
	Items []ops.TriggerDay `json:"items" doc:"the triggers that have acted or have failures; those with failures first"`
}

// BulkProgress is the progress of a tenant's bulk work.
type BulkProgress struct {
	Items []ops.Progress `json:"items" doc:"by name"`
}

// registerTriggerWork registers the operations about the work of all triggers.
func (a *API) registerTriggerWork(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/stats/day", func(ctx context.Context, in *struct{ TenantInput }) (*one[TriggersDay], error) {
		days, err := a.explainer.Day(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[TriggersDay]{TriggersDay{days}}, nil
	}, named("get-day", "Count each trigger's changes and launches in the last 24 hours, and its failures. Counts stop at 1,000."), newCallLimit(4, false).apply)

	onGet(api, "/v1/tenants/{tenant}/progress", func(ctx context.Context, in *struct{ TenantInput }) (*one[BulkProgress], error) {
		all, err := ops.ReadBriefProgress(ctx, a.Store, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[BulkProgress]{BulkProgress{append([]ops.Progress{}, all...)}}, nil
	}, named("get-progress", "List the bulk work in progress, such as sweeps. The counts of done and remaining cards stop at 1,000."), newCallLimit(4, false).apply)

	onGet(api, "/v1/tenants/{tenant}/subscription-log", func(ctx context.Context, in *struct {
		TenantInput
		After    string `query:"after" maxLength:"500" doc:"the field next of the previous page"`
		Limit    int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
		NoTimers bool   `query:"no_timers" doc:"leave out the timers that wait, or have ended without firing"`
	},
	) (*one[Page[ops.TenantLogEntry]], error) {
		const list = "log"
		afterID, err := readEffectCursor(list, in.Tenant, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		entries, next, err := a.explainer.TenantLog(ctx, in.Tenant, afterID, in.Limit, in.NoTimers)
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[ops.TenantLogEntry]{Items: entries}
		if next != "" {
			page.Next = newCursor(list, next)
		}
		return &one[Page[ops.TenantLogEntry]]{page}, nil
	}, named("log-subscriptions", "List what all triggers did, newest event first. A page can be short or empty."))
}

// addChanges says what the applied actions have changed.
func (a *API) addChanges(ctx context.Context, tenantID string, effects []Effect) error {
	applied := make(map[string]*Effect)
	for i := range effects {
		if effects[i].Outcome.Changed() {
			applied[effects[i].ID] = &effects[i]
		}
	}
	entries, err := a.explainer.LogEntries(ctx, tenantID, slices.Sorted(maps.Keys(applied)))
	for i := range entries {
		effect := applied[entries[i].ID]
		effect.Changed = entries[i].Changed
		effect.Created = entries[i].Created
		effect.Write = entries[i].Write
		effect.Undelivered = entries[i].Undelivered
	}
	return err
}
