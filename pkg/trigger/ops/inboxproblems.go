package ops

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// CheckBesideInbox is Check for one tenant, without the effects that Causes and ReadInbox list. Its report has only troubles.
func (c *Health) CheckBesideInbox(ctx context.Context, tenantID string) (*HealthReport, error) {
	h := c.newHealth()
	h.besideInbox = true
	if err := h.run(ctx, tenantID); err != nil {
		return nil, err
	}
	sortTroubles(h.out.Troubles)
	return h.out, nil
}

// AddTroubles completes a tenant's causes with the troubles of CheckBesideInbox. It leaves out only a paused trigger
// whose pause is one of the causes. A kind that it does not name goes to Other.
func (l *CauseList) AddTroubles(troubles []Trouble) {
	for _, t := range troubles {
		switch t.Kind {
		case TroubleHook, TroubleWebhook, TroublePayload:
			l.Hooks = append(l.Hooks, t)
		case TroubleRetrying, TroubleWaiting:
			l.Late = append(l.Late, t)
		case TroubleStranded:
			l.Stranded = append(l.Stranded, t)
		case TroubleOutbox:
			l.Outbox = append(l.Outbox, t)
		default:
			isItsPause := func(c EffectCause) bool { return c.Subscription == t.Subscription && c.PausedBy != "" }
			if t.Kind != TroubleSubscriptionPaused || !slices.ContainsFunc(l.Causes, isItsPause) {
				l.Other = append(l.Other, t)
			}
		}
	}
}

// AddProblems completes a tenant's inbox with the problems that none of its items shows. Those that cause an alert have
// its id.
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
		id := cmp.Or(incidentID(t, h.evidence.waits[t.Effect]), t.idWithoutAlert())
		if id == "" || slices.ContainsFunc(inbox.Items, t.isShownBy) {
			continue
		}
		if t.Tenant == "" { // every role reads the inbox, and only admins may see who paused all tenants
			t.Cause = ""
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

// idWithoutAlert identifies a trouble that causes no alert, such as a tenant's pause. It returns "" for stranded work,
// which is an item of the inbox, and for launches that wait as configured.
func (t *Trouble) idWithoutAlert() string {
	if t.Kind == TroubleStranded || t.Kind == TroubleWaiting {
		return ""
	}
	return t.hash(string(t.Kind))
}

// isShownBy reports whether the item is one of the trouble's launches.
func (t *Trouble) isShownBy(item InboxItem) bool {
	if t.Kind == TroubleSubscriptionPaused {
		return item.Trigger == t.Subscription && slices.Contains(trigger.PauseReasons(), item.Reason)
	}
	return t.Effect != "" && item.Launch == t.Effect
}
