package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// FailuresInput selects failed effects.
type FailuresInput struct {
	Subscription string `query:"subscription" maxLength:"120" pattern:"^[a-z0-9~-]*$" doc:"only effects of a trigger with this name"`
	Bot          string `query:"bot" maxLength:"120" pattern:"^[a-z0-9~-]*$" doc:"only effects of a bot with this name"`
	Reason       string `query:"reason" enum:"exhausted,permanent,lease_exhausted,poison,run_failed,run_lost" doc:"only effects that failed for this reason"`
	OlderThan    string `query:"older_than" maxLength:"20" doc:"only effects that have not changed for this long, such as 90m or 24h"`
	NewerThan    string `query:"newer_than" maxLength:"20" doc:"only effects that changed within this time, such as 90m or 24h"`
}

func (a *API) registerFailures(api *routeTable) {
	few := newCallLimit(2, false)
	onGet(api, "/v1/effects/failures", func(ctx context.Context, in *FailuresInput) (*one[ops.Failures], error) {
		return a.failures(ctx, "", in)
	}, named("get-fleet-failures", "Count the failed effects of all tenants by cause, and those that wait for a failing receiver. For admins."), forAdmins, few.apply)

	onGet(api, "/v1/tenants/{tenant}/effects/failures", func(ctx context.Context, in *struct {
		TenantInput
		FailuresInput
	},
	) (*one[ops.Failures], error) {
		return a.failures(ctx, in.Tenant, &in.FailuresInput)
	}, named("get-failures", "Count the tenant's failed effects by cause: their host, reason and status. Also count those that wait for a failing receiver."), few.apply)
}

func (a *API) failures(ctx context.Context, tenantID string, in *FailuresInput) (*one[ops.Failures], error) {
	given := FilterInput{Subscription: in.Subscription, Bot: in.Bot, Reason: in.Reason, OlderThan: in.OlderThan, NewerThan: in.NewerThan}
	filter, err := a.effectFilter(ctx, tenantID, &given, "query")
	if err != nil {
		return nil, a.fail(err)
	}
	found, err := ops.ReadFailures(ctx, a.Store, tenantID, filter)
	if err != nil {
		return nil, a.fail(err)
	}
	return &one[ops.Failures]{*found}, nil
}
