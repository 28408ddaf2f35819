package triggers

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// noteFailures prints a line to standard error for each trigger with failures, among those that a query selects.
// The command has printed its result by now, so an error does not fail it.
func noteFailures(ctx context.Context, a *call.APIClient, tenant string, query url.Values, limit int) {
	page, err := a.Pages(ctx, call.TenantPath(tenant, "stats", "subscriptions"), query, limit)
	if err != nil {
		a.Note("The failures of triggers could not be read: %v", err)
		return
	}
	for _, text := range page.Items {
		var stats ops.SubscriptionStats
		if json.Unmarshal(text, &stats) != nil || stats.Failed == 0 {
			continue
		}
		count := wording.Plural(stats.Failed, "failure")
		if stats.AtLeast {
			count = "at least " + count
		}
		a.Note("trigger %s has %s: `triggerd triggers log %s%s` shows why", stats.Name, count, stats.Name, a.TenantHint(ctx, tenant))
	}
}
