package api

import (
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/duty"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// memberForecastWait is the longest time that a member's plan or forecast waits for those of the others.
const memberForecastWait = time.Minute

// newMemberForecasts returns the limit that members' plans and forecasts share. It applies after the body is read, because
// only then does the server notice that a waiting caller has left.
func (a *API) newMemberForecasts() *callLimit {
	limit := newCallLimit(1, false)
	limit.wait = memberForecastWait
	var budget duty.Budget
	limit.pause = func(ctx context.Context, tenantID string, began time.Time) time.Duration {
		return a.memberForecastPause(ctx, &budget, tenantID, began)
	}
	return limit
}

// Under runs_per_month, a member's plan or forecast is followed by a pause of some times its duration, up to a limit.
const (
	memberForecastPauseFactor = 5
	memberForecastPauseMax    = memberForecastWait / 2
)

// memberForecastPause charges a member's plan or forecast to its tenant's budget, and returns how long the next one waits.
func (a *API) memberForecastPause(ctx context.Context, budget *duty.Budget, tenantID string, began time.Time) time.Duration {
	took := time.Since(began)
	cost := took + min(memberForecastPauseFactor*took, memberForecastPauseMax)
	pause := time.Until(budget.Spend(tenantID, began, cost))
	if pause <= 0 || !a.restrictsMembers(ctx, tenantID) {
		return 0
	}
	return pause
}

// restrictsMembers reports whether a tenant has runs_per_month. If the tenant can't be read, the server's default decides.
func (a *API) restrictsMembers(ctx context.Context, tenantID string) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault) // the caller may have hung up
	defer cancel()
	tenant, err := a.Store.Tenants().Get(ctx, "", tenantID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		a.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("API: a tenant's member_limits could not be read")
	}
	return member.Restricts(member.Limits(tenant, a.MemberLimits))
}

// callLimitOf returns the limit of a call, or nil.
func (a *API) callLimitOf(ctx huma.Context) *callLimit {
	if ctx.Operation().OperationID == "dry-run-draft" && ctx.Query("check_only") == "true" { // it costs less than a save
		return nil
	}
	if memberOperations[ctx.Operation().OperationID].forecasts && isMember(ctx.Context()) {
		return a.memberForecasts
	}
	limit, _ := ctx.Operation().Metadata["call_limit"].(*callLimit)
	return limit
}
