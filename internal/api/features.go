package api

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/rule/features"
	"github.com/triggerd/triggerd/internal/store/member"
)

// Features says what a tenant has.
type Features struct {
	features.Set
	LimitedRuns bool `json:"limited_runs,omitempty" doc:"runs_per_month applies to the tenant's members, and so do its limits on speed"`
}

func (a *API) registerFeatures(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/features", func(ctx context.Context, in *TenantInput) (*one[Features], error) {
		boards, err := a.Store.Boards().List(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		hooks, err := a.Store.Hooks().List(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		set := features.Of(slices.Collect(maps.Values(config.ByName(boards))), slices.Collect(maps.Values(config.ByName(hooks))))
		tenant, err := a.Store.Tenants().Get(ctx, "", in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Features]{Features{Set: set, LimitedRuns: member.Restricts(member.Limits(tenant, a.MemberLimits))}}, nil
	}, named("get-features", "Get what the tenant has. The web UI offers only the events, conditions and actions that go with it."))
}
