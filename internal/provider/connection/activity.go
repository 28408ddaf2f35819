package connection

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Deliveries returns the state that has the hook's latest deliveries.
func (k *Check) Deliveries(ctx context.Context) (*trigger.HookState, error) {
	return trigger.HookStateOf(ctx, k.Store, k.Hook.TenantID, trigger.HookDeliveriesID(k.Hook.ID))
}

// Accepted reports whether one of the latest deliveries was accepted.
func (k *Check) Accepted(ctx context.Context) bool {
	state, err := k.Deliveries(ctx)
	return err == nil && state.Accepted() != nil
}

// AddDeliveries adds the step of a hook that has deliveries. command sets the secret on its tracker.
func (k *Check) AddDeliveries(state *trigger.HookState, command string) {
	now, accepted, latest := k.Store.Now(), state.Accepted(), &state.Deliveries[0]
	arrived := func(d *trigger.HookDelivery) string {
		which := "The latest webhook"
		if d.Status == trigger.DeliveryRefused && d != latest {
			which = "A webhook"
		}
		text := fmt.Sprintf("%s arrived %s ago", which, wording.Span(now.Sub(d.At)))
		if d.Repository != "" {
			text += " from " + d.Repository
		}
		return text
	}
	fix := func(d *trigger.HookDelivery) string {
		if d.BadSignature && k.Hook.HasToken() && !k.Hook.IsSocket() {
			return command + " sets the secret on " + k.Hook.Title()
		}
		return ""
	}
	switch rejected := cmp.Or(state.Refused(), state.Rejected(k.Hook, now)); {
	case rejected != nil:
		k.Add("deliveries", provider.Failed, arrived(rejected)+", and was rejected: "+rejected.Why, fix(rejected), "")
	case accepted == nil: // perhaps a stranger has sent it
		k.Add("deliveries", provider.Waits, "No webhook was accepted yet. "+arrived(latest)+", and was rejected: "+latest.Why, fix(latest), "")
	default:
		do := ""
		if latest.Status == trigger.DeliveryRefused {
			do = "A later request was rejected: " + latest.Why + ". Anyone can send one; if it came from " + k.Hook.Title() + ", fix that"
		}
		k.Add("deliveries", provider.OK, arrived(accepted), do, "")
	}
}

// AddSync adds the steps of the import and of failed writes, if the hook has a token. Without webhooks, no
// change counts as undelivered.
func (k *Check) AddSync(ctx context.Context, webhooks bool) error {
	if !k.Hook.HasToken() {
		return nil
	}
	state, err := trigger.HookStateOf(ctx, k.Store, k.Hook.TenantID, trigger.HookFollowID(k.Hook.ID))
	if err != nil {
		return err
	}
	if f := state.Follow; f != nil {
		f.Problem = ops.SyncProblem(k.Hook, f, k.Store.Now())
	}
	k.addImport(k.Store.Now(), state.Follow, webhooks)
	return k.addWrites(ctx)
}

func (k *Check) addImport(now time.Time, f *trigger.HookFollow, webhooks bool) {
	switch {
	case f == nil || f.Import.BeganAt.IsZero() && f.Problem == "":
		k.Add("import", provider.Waits, "The import of the issues starts soon", "", "")
	case f.Problem != "":
		k.Add("import", provider.Failed, f.Problem, "", "")
	case f.Import.EndedAt.IsZero() && f.Import.Total <= f.Import.Done:
		k.Add("import", provider.Waits, wording.Plural(f.Import.Done, "issue")+" imported so far", "", "")
	case f.Import.EndedAt.IsZero():
		k.Add("import", provider.Waits, fmt.Sprintf("%d of about %d issues are imported", f.Import.Done, f.Import.Total), "", "")
	default:
		text, do := "No issues to import", ""
		if f.Import.Done > 0 {
			text = wording.Plural(f.Import.Done, "issue") + " imported"
		}
		if n := f.Import.Elsewhere; n > 0 {
			text += fmt.Sprintf(", of which %d stayed on other boards, because another connection follows them, too", n)
		}
		if n := f.Import.Others; n > 0 {
			text += ". Skipped " + wording.Plural(n, "issue") + " on the project from repositories of other owners"
			do = "To include them, add the repository: triggerd github connect OWNER/NAME --board " + tracker.NameOf(k.Hook.BoardID)
		}
		if !f.AskedAt.IsZero() {
			text += fmt.Sprintf(". %s ago they were compared with %s", wording.Span(now.Sub(f.AskedAt)), k.Hook.Title())
		}
		if f.Missed > 0 && webhooks {
			text += "; that found " + wording.Plural(int(f.Missed), "undelivered change")
		}
		k.Add("import", provider.OK, text+k.closedProgress(f), do, "")
	}
}

// closedProgress returns the sentence about import_closed, with its separator. Nobody has to wait for that import.
func (k *Check) closedProgress(f *trigger.HookFollow) string {
	if !k.Hook.ImportClosed {
		return ""
	}
	done := cmp.Or(f.Closed, &trigger.HookClosedImport{}).Done
	if f.AwaitsClosed(&k.Hook.HookSpec) {
		return fmt.Sprintf(". Closed items are imported in the background: %d so far", done)
	}
	return ". " + wording.Plural(done, "closed item") + " imported"
}

// addWrites adds a step for each cause for which the hook's writes or look-ups have failed.
func (k *Check) addWrites(ctx context.Context) error {
	list, err := ops.Causes(ctx, k.Store, ops.CausesParams{TenantID: k.Hook.TenantID, Effects: 1})
	if err != nil {
		return err
	}
	for _, c := range list.Causes {
		if c.Hook != k.Hook.Name() || c.State != trigger.StateFailed {
			continue
		}
		what := wording.Plural(c.Count, "change") + " not written to " + k.Hook.Title() + wording.OfTriggers(c.Triggers)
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
		do += " --tenant " + k.Hook.TenantID
		why := trigger.AttemptError{Message: c.Error, Said: c.Said, Status: c.Status}
		k.Add("writes", provider.Failed, what+": "+why.Text(), do, "")
	}
	return nil
}
