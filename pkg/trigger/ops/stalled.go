package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// absent returns a trouble for each runner that has runs and has stopped reporting.
func (h *health) absent(ctx context.Context, tenantID string) (out []Trouble, err error) {
	if !h.running { // no runner can report
		return nil, nil
	}
	running, err := newestIn(ctx, h, tenantID, trigger.StateRunning, causeRows, trigger.ViewSummary)
	if len(running) > 0 {
		h.mayChangeAnyTime()
	}
	ofRunner := make(map[[2]string]int)
	for i := range running {
		row := &running[i]
		if !row.RunnerAbsent(h.now) {
			continue
		}
		t := Trouble{
			Kind: TroubleWaiting, Severity: SeverityWarning, Tenant: tenantID, Bot: tracker.NameOf(row.BotID),
			Effect: row.ID, Card: row.Event.Card, Since: &row.Run.RunnerAt, Cause: wording.AbsentWait(row.Worker).String(),
		}
		runner := [2]string{row.BotID, row.Worker}
		n, seen := ofRunner[runner]
		if !seen {
			n = len(out)
			ofRunner[runner] = n
			h.evidence.addWait(row, wording.WaitRunnerAbsent)
			out = append(out, t)
		}
		out[n].Count++
		if t.Since.Before(*out[n].Since) {
			out[n].Since = t.Since
		}
	}
	return out, err
}

// addStalled adds the rows whose unattended runner is absent, or has deferred them. A red base is one problem instead.
func (r *inboxReader) addStalled(list []trigger.Effect) {
	for i := range list {
		row := &list[i]
		var item InboxItem
		switch {
		case row.RunnerAbsent(r.store.Now()):
			item = newInboxItem(InboxAbsent, row)
			item.At = row.Run.RunnerAt
			item.Summary = wording.AbsentWait(row.Worker).String()
		case row.Deferred() && row.Run.Unattended() && !row.AwaitsBase():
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
