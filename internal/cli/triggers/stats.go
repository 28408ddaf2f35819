package triggers

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// triggerStats adds details to a command's result, so its error does not fail the command.
type triggerStats struct {
	items []ops.SubscriptionStats
	err   error
}

// readStats reads the stats of the triggers that a query selects.
func readStats(ctx context.Context, a *call.APIClient, tenant string, query url.Values, limit int) triggerStats {
	page, err := a.Pages(ctx, call.TenantPath(tenant, "stats", "subscriptions"), query, limit)
	if err != nil {
		return triggerStats{err: err}
	}
	items := make([]ops.SubscriptionStats, len(page.Items))
	for i, text := range page.Items {
		if err := json.Unmarshal(text, &items[i]); err != nil {
			return triggerStats{err: err}
		}
	}
	return triggerStats{items: items}
}

// fired says when a listed trigger last fired. Starting a timer does not count.
func (s triggerStats) fired(listed output.Item) string {
	name := listed.Str("name")
	for _, stats := range s.items {
		if stats.Name == name && stats.Last != nil {
			return wording.Ago(stats.Last.At)
		}
	}
	return ""
}

// noteFailures prints a line to standard error for each trigger with failures.
func (s triggerStats) noteFailures(ctx context.Context, a *call.APIClient, tenant string) {
	if s.err != nil {
		a.Note("The failures of triggers could not be read: %v", s.err)
	}
	for _, stats := range s.items {
		if stats.Failed == 0 {
			continue
		}
		count := wording.Plural(stats.Failed, "failure")
		if stats.AtLeast {
			count = "at least " + count
		}
		a.Note("trigger %s has %s: `triggerd triggers log %s%s` shows why", stats.Name, count, stats.Name, a.TenantHint(ctx, tenant))
	}
}
