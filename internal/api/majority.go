package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/store/majority"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const shardDownAdvice = "List the shards with sh.status() in mongosh, and restore the one that has no primary. Other problems are shown again afterwards."

// explainUnavailable is the transformer that completes each 503. It names a missing majority, and tells the
// caller of a write that the outcome is unknown.
func (a *API) explainUnavailable(ctx huma.Context, _ string, body any) (any, error) {
	problem, ok := body.(*Problem)
	if !ok || problem.Status != http.StatusServiceUnavailable {
		return body, nil
	}
	explained := *problem
	if store := storeports.Of(a.Store).Majority; store != nil && store.MajorityUnreachable() {
		explained.Detail = majority.ErrMissing.Error()
		explained.Code = majority.Code
	}
	if !mayRead(ctx.Operation(), ctx.Method()) {
		explained.Detail += ". The write may still apply, even if a read doesn't show it yet"
	}
	return &explained, nil
}

// checkHealth runs a health check, and puts a missing majority first. While a shard is down, it reports only that,
// because the check reads all shards.
func (a *API) checkHealth(ctx context.Context, health *ops.Health, check healthCheck, tenantID string) (*ops.HealthReport, error) {
	if cluster := storeports.Of(a.Store).Shards; cluster != nil && cluster.ShardDown(ctx) {
		down := ops.Trouble{Kind: shards.DownCode, Severity: ops.SeverityCritical, Next: shardDownAdvice}
		return &ops.HealthReport{Troubles: []ops.Trouble{down}}, nil
	}
	store := storeports.Of(a.Store).Majority
	if store == nil || !store.MajorityMissing(ctx) {
		return check(ctx, tenantID)
	}
	health.Served = true // no heartbeat is confirmed, so running replicas look stopped
	report, err := check(ctx, tenantID)
	if err != nil {
		report = &ops.HealthReport{} // without a primary, nothing else can be read
	}
	report.Troubles = slices.Insert(report.Troubles, 0, ops.NoMajority())
	return report, nil
}
