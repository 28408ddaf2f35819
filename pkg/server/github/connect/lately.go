package connect

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// state returns a part of the hook's state; an empty one if there is none.
func (k *check) state(ctx context.Context, id string) (*trigger.HookState, error) {
	return trigger.HookStateOf(ctx, k.Store, k.hook.TenantID, id)
}

// heard reports whether a webhook was accepted lately.
func (k *check) heard(ctx context.Context) bool {
	state, err := k.state(ctx, trigger.HookDeliveriesID(k.hook.ID))
	return err == nil && state.Accepted() != nil
}

// unreached says why no webhook arrives.
const unreached = "GitHub can’t reach this server: --public-url must be reachable from the internet, with a valid certificate. The webhook’s page on GitHub shows what went wrong, under Recent deliveries"

// lately adds what GitHub has sent, and how far the import is.
func (k *check) lately(ctx context.Context) error {
	state, err := k.state(ctx, trigger.HookDeliveriesID(k.hook.ID))
	if err != nil {
		return err
	}
	now, accepted := k.Store.Now(), state.Accepted()
	refused := cmp.Or(state.Refused(), state.Rejected(k.hook, now))
	arrived := func(d *trigger.HookDelivery) string {
		which := "The latest webhook"
		if d.Status == trigger.DeliveryRefused && d != &state.Deliveries[0] {
			which = "A webhook"
		}
		text := fmt.Sprintf("%s arrived %s ago", which, wording.Span(now.Sub(d.At)))
		if d.Repository != "" {
			text += " from " + d.Repository
		}
		return text
	}
	mend := func(d *trigger.HookDelivery) string {
		if d.BadSignature && k.hook.HasToken() {
			return k.again() + " sets the secret on " + k.hook.Title()
		}
		return ""
	}
	switch {
	case !k.pingedAt.IsZero() && !k.pinged(state):
		k.add("deliveries", Failed, "GitHub was asked to send a webhook to "+k.address+", and none has arrived", "Probably "+unreached, "")
	case refused != nil:
		k.add("deliveries", Failed, arrived(refused)+", and was rejected: "+refused.Why, mend(refused), "")
	case accepted == nil && len(state.Deliveries) > 0: // perhaps not of GitHub
		d := &state.Deliveries[0]
		k.add("deliveries", Waits, "No webhook was accepted yet. "+arrived(d)+", and was rejected: "+d.Why, mend(d), "")
	case accepted == nil && sendsNothing(&k.hook.HookSpec):
		// Only repositories of that person could have one.
	case accepted == nil && k.onlyPolls(ctx):
		// The hook works by polling.
	case accepted == nil && !k.hook.IsGitHub(): // which sends no ping
		k.add("deliveries", Waits, "No webhook has arrived yet. The first one comes with the next change", "", "")
	case accepted == nil:
		k.add("deliveries", Waits, "No webhook has arrived yet. GitHub sends a first one within seconds", "If none arrives, "+unreached, "")
	default:
		do := ""
		if d := &state.Deliveries[0]; d.Status == trigger.DeliveryRefused {
			do = "A later request was rejected: " + d.Why + ". Anyone can send one; if it came from " + k.hook.Title() + ", fix that"
		}
		k.add("deliveries", OK, arrived(accepted), do, "")
	}
	if !k.hook.HasToken() {
		return nil
	}
	if state, err = k.state(ctx, trigger.HookFollowID(k.hook.ID)); err != nil {
		return err
	}
	if f := state.Follow; f != nil && f.Revision != k.hook.Revision { // the edit may have solved it
		f.Problem = ""
	}
	k.imports(now, state.Follow, accepted != nil && !sendsNothing(&k.hook.HookSpec))
	if err := k.writes(ctx); err != nil {
		return err
	}
	until := time.Time{}
	owners := []string{""}
	if k.hook.AppID != 0 { // each installation has its own limit
		owners = k.hook.Owners()
	}
	for _, owner := range owners[:min(len(owners), lookedAt)] {
		if state, err = k.state(ctx, trigger.HookQuotaID(k.hook.ID, owner)); err != nil {
			return err
		}
		if state.Quota != nil && state.Quota.NotBefore.After(until) {
			until = state.Quota.NotBefore
		}
	}
	if until.After(now) {
		k.add("limit", Waits, k.hook.Title()+"’s rate limit is reached. The rest continues in "+wording.Span(until.Sub(now)), "", "")
	}
	return nil
}

// imports adds how far the cards follow GitHub. Without webhooks, no change counts as undelivered.
func (k *check) imports(now time.Time, f *trigger.HookFollow, webhooks bool) {
	switch {
	case f == nil || f.Import.BeganAt.IsZero() && f.Problem == "":
		k.add("import", Waits, "The import of the issues starts soon", "", "")
	case f.Problem != "":
		k.add("import", Failed, f.Problem, "", "")
	case f.Import.EndedAt.IsZero():
		k.add("import", Waits, fmt.Sprintf("%d of about %d issues are imported", f.Import.Done, max(f.Import.Total, f.Import.Done)), "", "")
	default:
		text, do := "No issues to import", ""
		if f.Import.Done > 0 {
			text = wording.Plural(f.Import.Done, "issue") + " imported"
		}
		if n := f.Import.Elsewhere; n > 0 {
			text += fmt.Sprintf(", of which %d stayed on other boards, because another hook follows them, too", n)
		}
		if n := f.Import.Others; n > 0 {
			text += ". Skipped " + wording.Plural(n, "issue") + " on the project from repositories of other owners"
			do = "To include them, add the repository: triggerd github connect OWNER/NAME --board " + tracker.NameOf(k.hook.BoardID)
		}
		if !f.AskedAt.IsZero() {
			text += fmt.Sprintf(". %s ago they were compared with %s", wording.Span(now.Sub(f.AskedAt)), k.hook.Title())
		}
		if f.Missed > 0 && webhooks {
			text += "; that found " + wording.Plural(int(f.Missed), "undelivered change")
		}
		k.add("import", OK, text, do, "")
	}
}

// writes adds a step for each cause for which the hook's writes or look-ups have failed.
func (k *check) writes(ctx context.Context) error {
	list, err := ops.Causes(ctx, k.Store, ops.CausesParams{TenantID: k.hook.TenantID, Effects: 1})
	if err != nil {
		return err
	}
	for _, c := range list.Causes {
		if c.Hook != k.hook.Name() || c.State != trigger.StateFailed {
			continue
		}
		what := wording.Plural(c.Count, "change") + " not written to " + k.hook.Title()
		do := "To retry the failed writes: triggerd launches retry "
		if c.Webhooks {
			what = wording.Plural(c.Count, "webhook") + " not applied"
			do = "To retry them: triggerd launches retry "
		}
		if c.Status == http.StatusForbidden {
			do = "Give the token or the App the permission that it lacks. " + do
		}
		if c.Count > 1 {
			do += "--all --state failed --cause " + c.ID
		} else {
			do += trigger.ShortID(c.Effects[0].ID)
		}
		why := trigger.AttemptError{Message: c.Error, Said: c.Said, Status: c.Status}
		k.add("writes", Failed, what+": "+why.Text(), do, "")
	}
	return nil
}
