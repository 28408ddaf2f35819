package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// absent returns a trouble for each run whose runner has stopped reporting.
func (h *health) absent(ctx context.Context, tenantID string) (out []Trouble, err error) {
	if !h.running { // no runner can report
		return nil, nil
	}
	running, err := newestIn(ctx, h, tenantID, trigger.StateRunning, causeRows, trigger.ViewSummary)
	for i := range running {
		if row := &running[i]; row.RunnerAbsent(h.now) {
			out = append(out, Trouble{
				Kind: TroubleWaiting, Severity: SeverityWarning, Tenant: tenantID, Bot: tracker.NameOf(row.BotID), Count: 1,
				Effect: row.ID, Card: row.Event.Card, Since: &row.Run.RunnerAt, Cause: wording.AbsentWait(row.Worker).String(),
			})
		}
	}
	return out, err
}

// addStalled adds the rows whose unattended runner is absent, or has deferred them.
func (r *inboxReader) addStalled(list []trigger.Effect) {
	for i := range list {
		row := &list[i]
		var item InboxItem
		switch {
		case row.RunnerAbsent(r.store.Now()):
			item = newInboxItem(InboxAbsent, row)
			item.At = row.Run.RunnerAt
			item.Summary = wording.AbsentWait(row.Worker).String()
		case row.Deferred() && row.Run.Unattended():
			item = newInboxItem(InboxDeferred, row)
			item.At = row.Run.Deferral.Since
			item.ID = fmt.Sprintf("%s %s %d", item.Kind, row.ID, item.At.Unix()) // the same throughout an outage
			item.Summary = row.Run.Text
		default:
			continue
		}
		r.Items = append(r.Items, item)
	}
}
