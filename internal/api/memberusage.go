package api

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// TenantUsage is how often a tenant's members have run their triggers.
type TenantUsage struct {
	Items        []MonthlyUsage `json:"items" doc:"this month and the 12 before it, newest first"`
	RunsPerMonth *int           `json:"runs_per_month,omitempty" doc:"the limit that applies now, which may be the server's default; absent if there is none"`
}

// MonthlyUsage is the usage of one month.
type MonthlyUsage struct {
	Month      string `json:"month" doc:"a calendar month in UTC, such as 2027-01"`
	MemberRuns int    `json:"member_runs" doc:"the firings of members' triggers without cut loops, and members' test launches and reruns"`
}

func (a *API) registerMemberUsage(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/usage", func(ctx context.Context, in *struct{ TenantInput }) (*one[TenantUsage], error) {
		usage, err := a.usage(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[TenantUsage]{*usage}, nil
	}, named("get-usage", "Count the runs of members' triggers by month, for billing and for runs_per_month."), whileDeleting)
}

func (a *API) usage(ctx context.Context, tenantID string) (*TenantUsage, error) {
	allowance, err := a.allowance(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	var out TenantUsage
	if limit, limited := allowance.Limit.Count(); limited {
		out.RunsPerMonth = &limit
	}
	now := a.Store.Now().UTC()
	firstDay := now.AddDate(0, 0, 1-now.Day())
	for back := range trigger.UsageMonths {
		month := trigger.MonthOf(firstDay.AddDate(0, -back, 0))
		out.Items = append(out.Items, MonthlyUsage{Month: month, MemberRuns: allowance.Usage.Of(month).Runs})
	}
	return &out, nil
}

func (a *API) allowance(ctx context.Context, tenantID string) (member.Allowance, error) {
	return member.ReadAllowance(ctx, a.Store, tenantID, a.MemberLimits)
}

// runLimitReached says why a tenant's members can run nothing now, or returns "".
func (a *API) runLimitReached(ctx context.Context, tenantID string) (string, error) {
	allowance, err := a.allowance(ctx, tenantID)
	if err != nil || !allowance.UsedUp(a.Store.Now()) {
		return "", err
	}
	limit, _ := allowance.Limit.Count()
	return wording.RunLimit(limit), nil
}

// checkRunLimit rejects a run that runs_per_month has no room for.
func (a *API) checkRunLimit(ctx context.Context, tenantID string) error {
	reached, err := a.runLimitReached(ctx, tenantID)
	if reached != "" {
		return &trigger.RefusedError{Op: "run", ID: tenantID, Why: reached + " (runs_per_month)"}
	}
	return err
}

// belowRunLimit is the guard of a rerun, with which suspended members could otherwise keep launching.
func belowRunLimit(a *API, ctx huma.Context) error {
	return a.checkRunLimit(ctx.Context(), ctx.Param("tenant"))
}

// theirRunnableBulk is theirBulk, and belowRunLimit for reruns.
func theirRunnableBulk(a *API, ctx huma.Context) error {
	if err := theirBulk(a, ctx); err != nil {
		return err
	}
	bulk, err := a.Dead.BulkGet(ctx.Context(), ctx.Param("tenant"), ctx.Param("bulk"))
	if err != nil || bulk.Action != trigger.ActionRerun {
		return err
	}
	return belowRunLimit(a, ctx)
}

// noteRunLimit tells the reader of a dry run that the trigger would not fire now, whatever it matches.
func (a *API) noteRunLimit(ctx context.Context, s *trigger.Subscription, dry *ops.DryRun) error {
	if !s.ByMember {
		return nil
	}
	reached, err := a.runLimitReached(ctx, s.TenantID)
	if reached == "" {
		return err
	}
	caveat := "it fires nothing now, because " + reached
	dry.Notes = append(dry.Notes, wording.Sentence(caveat))
	for _, lines := range []*[]string{&dry.Forecast, &dry.Caveats, &dry.Incomplete} {
		*lines = append(slices.Clip(*lines), caveat) // they may share an array
	}
	return nil
}

// runLimitOfPlan returns the plan.Plan.RunLimit of a tenant.
func (a *API) runLimitOfPlan(ctx context.Context, tenantID string) (string, error) {
	reached, err := a.runLimitReached(ctx, tenantID)
	if reached == "" {
		return "", err
	}
	subs, err := a.Store.Subscriptions().List(ctx, tenantID)
	if err != nil || !member.HasEnabled(subs) {
		return "", err
	}
	return reached, nil
}
