package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// AddProblems completes a tenant's inbox with the problems that none of its items shows. They have the ids of their alerts.
func (c *Health) AddProblems(ctx context.Context, tenantID string, inbox *Inbox) error {
	h := c.newHealth()
	h.besideInbox = true
	h.evidence = newEvidence()
	if err := h.run(ctx, tenantID); err != nil {
		return err
	}
	sortTroubles(h.out.Troubles)
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		id := incidentID(t, h.evidence.waits[t.Effect])
		if id == "" || slices.ContainsFunc(inbox.Items, t.isShownBy) {
			continue
		}
		problem := h.incidentOf(id, t).ProblemReport
		if n := slices.IndexFunc(inbox.Problems, func(p trigger.ProblemReport) bool { return p.ID == id }); n >= 0 {
			inbox.Problems[n].Count += problem.Count
		} else {
			inbox.Problems = append(inbox.Problems, problem)
		}
	}
	return nil
}

// isShownBy reports whether the item is one of the trouble's launches.
func (t *Trouble) isShownBy(item InboxItem) bool {
	if t.Kind == TroubleSubscriptionPaused {
		return item.Trigger == t.Subscription && slices.Contains(trigger.PauseReasons(), item.Reason)
	}
	return t.Effect != "" && item.Launch == t.Effect
}
