package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// registerFleetBulk adds the operations of registerBulk for all tenants. Such a decision has the empty tenant.
func (a *API) registerFleetBulk(api *routeTable) {
	type byID struct {
		Bulk string `path:"bulk" maxLength:"64" pattern:"^[A-Za-z0-9-]+$"`
	}
	few := newCallLimit(2, false)
	onPost(api, "/v1/effects/bulk", func(ctx context.Context, in *struct{ Body BulkBody }) (*made[Bulk], error) {
		return a.prepareBulk(ctx, "", &in.Body)
	}, named("prepare-bulk-fleet", "Prepare a bulk replay, rerun or discard in all tenants. The effects don't change. For admins."), forAdmins, smallBody, creates, few.apply)

	onPost(api, "/v1/effects/bulk/dry-run", func(ctx context.Context, in *struct{ Body BulkBody }) (*one[Bulk], error) {
		return a.dryRunBulk(ctx, "", &in.Body)
	}, named("dry-run-bulk-fleet", "Show what prepare-bulk-fleet would list. Stores nothing. For admins."), forAdmins, smallBody, readsOnly, few.apply)

	onGet(api, "/v1/effects/bulk/{bulk}", func(ctx context.Context, in *byID) (*one[Bulk], error) {
		return a.bulk(a.Dead.BulkGet(ctx, "", in.Bulk))
	}, named("get-bulk-fleet", "Get a bulk decision about all tenants, and its progress. For admins."), forAdmins)

	onPost(api, "/v1/effects/bulk/{bulk}/run", func(ctx context.Context, in *struct {
		Bulk string `path:"bulk" maxLength:"64" pattern:"^[A-Za-z0-9-]+$"`
		Body bulkRunBody
	},
	) (*one[Bulk], error) {
		record := func(part *trigger.Bulk, apply func() error) error { return a.auditPart(ctx, part, apply) }
		return a.bulkChanged(ctx, BulkInput{Bulk: in.Bulk}, func() (*trigger.Bulk, error) {
			return a.Dead.BulkRunFleet(ctx, in.Bulk, in.Body.Digest, bulkTime(in.Body.Seconds), record)
		})
	}, named("run-bulk-fleet", "Apply a bulk decision about all tenants for up to 10 seconds. Each tenant's audit log gets its part. For admins."), forAdmins, smallBody)

	onPost(api, "/v1/effects/bulk/{bulk}/stop", func(ctx context.Context, in *byID) (*one[Bulk], error) {
		return a.bulkChanged(ctx, BulkInput{Bulk: in.Bulk}, func() (*trigger.Bulk, error) { return a.Dead.BulkStop(ctx, "", in.Bulk) })
	}, named("stop-bulk-fleet", "Stop a bulk decision about all tenants permanently. For admins."), forAdmins, smallBody)
}

// auditPart records a tenant's part of a bulk decision in that tenant's audit log. Like audited, it saves the entry
// before the change, and again with the outcome.
func (a *API) auditPart(ctx context.Context, part *trigger.Bulk, apply func() error) error {
	switch _, err := a.Store.Tenants().Get(ctx, "", part.TenantID); {
	case errors.Is(err, tracker.ErrNotFound): // its rows are gone too, and a later tenant must not inherit an entry
		return apply()
	case err != nil:
		return err
	}
	e := *ctx.Value(entryKey{}).(*trigger.AuditEntry)
	e.TenantID = part.TenantID
	if err := a.Store.Audit().Save(ctx, &e); err != nil {
		return fmt.Errorf("record the bulk decision in the audit log of %s: %w", part.TenantID, err)
	}
	status := http.StatusOK
	err := apply()
	if err != nil {
		status = http.StatusServiceUnavailable
	}
	a.endAudit(ctx, &e, auditEnd(status, []change{{Kind: "bulk", ID: part.ID, After: newBulk(part)}}), nil)
	return err
}
