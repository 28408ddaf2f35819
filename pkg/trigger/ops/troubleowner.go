package ops

import (
	"context"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A trouble is the members' if what is broken is theirs (W30, alerts). Failed and unconfirmed rows record that, so
// that a store can count them. Any other trouble follows its trigger or, if it names none, its bot.

// followsResource reports whether the trouble belongs to the owner of its trigger or bot.
func (t *Trouble) followsResource() bool {
	ofRows := t.Kind == TroubleFailed || t.Kind == TroubleReconcile
	return !ofRows && t.Hook == "" && t.Projection == ""
}

// markMemberTriggers marks the troubles of a tenant's triggers that are the members'.
func (h *health) markMemberTriggers(tenantID string, subs []trigger.Subscription) {
	theirs := make(map[string]bool)
	for i := range subs {
		theirs[subs[i].Name()] = subs[i].ByMember
	}
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		if t.Tenant != tenantID || t.Subscription == "" || !t.followsResource() {
			continue
		}
		unclaimed := t.Kind == TroubleWaiting && t.Severity == SeverityCritical // no member can make triggerd apply an action
		t.ByMember = theirs[t.Subscription] && !unclaimed
	}
}

// markMemberBots marks the troubles of members' bots, in a tenant or, if tenantID is empty, in all.
func (h *health) markMemberBots(ctx context.Context, tenantID string) error {
	var ofBots []*Trouble
	var lanes []failures.Lane
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; t.Bot != "" && t.Subscription == "" && t.followsResource() {
			ofBots = append(ofBots, t)
			lanes = append(lanes, failures.Lane{TenantID: t.Tenant, Name: trigger.LaneBot(t.Bot)})
		}
	}
	theirs, err := h.memberBots(ctx, tenantID, lanes)
	for _, t := range ofBots {
		t.ByMember = theirs[botName{t.Tenant, t.Bot}]
	}
	return err
}

// memberBots returns the members' bots among those of some lanes, and possibly others of theirs.
func (h *health) memberBots(ctx context.Context, tenantID string, lanes []failures.Lane) (map[botName]bool, error) {
	bots, err := newDelayReader(h.Store, tenantID).Bots(ctx, lanes)
	theirs := make(map[botName]bool)
	for lane, bot := range bots {
		theirs[botName{lane.TenantID, bot.Name()}] = bot.OfMembers()
	}
	return theirs, err
}
