package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TenantLogEntry is a LogEntry with its trigger.
type TenantLogEntry struct {
	Subscription string `json:"subscription"`
	LogEntry
}

// TenantLog returns a page of the logs of all triggers, newest event first. The page follows the row afterID, and next
// is the afterID of the next page; "" on the last. A page can be short. noTimers omits what LogWithoutTimers omits.
func (x *Explainer) TenantLog(ctx context.Context, tenantID, afterID string, limit int, noTimers bool) (_ []TenantLogEntry, next string, _ error) {
	var rows []*trigger.Effect
	full := false
	q := trigger.EffectQuery{TenantID: tenantID, AfterID: afterID, Limit: logSkipPage}
	complete, err := visitNewest(ctx, x.store, q, logOmittedMax/logSkipPage, func(row *trigger.Effect) bool {
		inLog := responsibleTrigger(row) != "" && !row.Job().ForHook() && row.Job() != trigger.JobThen
		if omitted := noTimers && isUnfiredTimer(row); inLog && !omitted {
			if full = len(rows) == limit; full {
				return false
			}
			rows = append(rows, row)
		}
		next = row.ID
		return true
	})
	if complete && !full {
		next = ""
	}
	if err != nil {
		return nil, "", fmt.Errorf("log of the triggers of %s: %w", tenantID, err)
	}
	entries, err := x.describeRows(ctx, tenantID, rows)
	page := make([]TenantLogEntry, len(entries))
	for i := range entries {
		page[i] = TenantLogEntry{tracker.NameOf(responsibleTrigger(rows[i])), entries[i]}
	}
	return page, next, err
}

// describeRows returns the entry of each row, whatever its trigger.
func (x *Explainer) describeRows(ctx context.Context, tenantID string, rows []*trigger.Effect) ([]LogEntry, error) {
	subs, err := x.store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	byID := make(map[string]trigger.Subscription, len(subs))
	for i := range subs {
		byID[subs[i].ID] = subs[i]
	}
	if err := NameWaits(ctx, x.store, tenantID, rows...); err != nil {
		return nil, err
	}
	entries := make([]LogEntry, len(rows))
	for i, row := range rows {
		entries[i] = logEntry(row, new(byID[responsibleTrigger(row)]))
	}
	return entries, x.addChanges(ctx, tenantID, entries)
}

// LogEntries returns the entries that some rows have in the logs of their triggers.
func (x *Explainer) LogEntries(ctx context.Context, tenantID string, effectIDs []string) ([]LogEntry, error) {
	if len(effectIDs) == 0 {
		return nil, nil
	}
	found, err := x.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: effectIDs})
	if err != nil {
		return nil, err
	}
	rows := make([]*trigger.Effect, len(found))
	for i := range found {
		rows[i] = &found[i]
	}
	return x.describeRows(ctx, tenantID, rows)
}
