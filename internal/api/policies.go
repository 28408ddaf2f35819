package api

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// PolicyPause says what pausing or resuming a policy has done.
type PolicyPause struct {
	Policy   string              `json:"policy"`
	Triggers []SubscriptionPause `json:"triggers" doc:"the triggers that are paused with the policy, or that the call has resumed. A disabled one is listed only if the call has released or discarded its launches"`
	Kept     []SubscriptionPause `json:"kept" doc:"the enabled triggers that keep a pause of their own, such as that of a guard or an undo"`
}

func (a *API) registerPolicies(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/policies/{name}/pause", func(ctx context.Context, in *struct {
		ResourceInput
		Body *NoteBody
	},
	) (*one[PolicyPause], error) {
		changes, err := a.Dead.PolicyPause(ctx, in.Tenant, in.Name, by(ctx), in.Body.note())
		auditPolicy(ctx, changes)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		return &one[PolicyPause]{newPolicyPause(in.Name, changes, false)}, nil
	}, named("pause-policy", "Pause all triggers of the policy. Their launches and actions are held until it is resumed."), smallBody)
	onPost(api, "/v1/tenants/{tenant}/policies/{name}/resume", func(ctx context.Context, in *struct {
		ResourceInput
		Body *ResumeBody
	},
	) (*one[PolicyPause], error) {
		discards := in.Body != nil && in.Body.Held == "discard"
		changes, err := a.Dead.PolicyResume(ctx, in.Tenant, in.Name, by(ctx), discards)
		auditPolicy(ctx, changes)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[PolicyPause]{newPolicyPause(in.Name, changes, discards)}, nil
	}, named("resume-policy", "Resume the triggers that were paused with the policy, and release or discard their held launches. Other pauses remain."), smallBody)
}

func auditPolicy(ctx context.Context, changes []ops.PolicyChange) {
	for _, c := range changes {
		if c.Before.PausedBy != c.After.PausedBy {
			noteChange(ctx, "subscription", c.After.ID, newSubscriptionPause(c.Before), newSubscriptionPause(c.After))
		}
	}
}

func newPolicyPause(policy string, changes []ops.PolicyChange, discards bool) PolicyPause {
	out := PolicyPause{Policy: policy, Triggers: []SubscriptionPause{}, Kept: []SubscriptionPause{}}
	slices.SortFunc(changes, func(a, b ops.PolicyChange) int { return cmp.Compare(a.After.Name(), b.After.Name()) })
	for _, c := range changes {
		shown := newPauseChange(c, discards)
		resumed := c.Before.Paused && !c.After.Paused
		switch {
		case c.After.Disabled && c.Rows == 0: // its pause matters only once somebody enables it
		case resumed || pausedby.IsPolicy(c.After.PausedBy):
			out.Triggers = append(out.Triggers, shown)
		case c.After.Paused && !c.After.Disabled:
			out.Kept = append(out.Kept, shown)
		}
	}
	return out
}

func newPauseChange(c ops.PolicyChange, discards bool) SubscriptionPause {
	shown := newSubscriptionPause(c.After)
	if discards {
		shown.Discarded = c.Rows
	} else {
		shown.Released = c.Rows
	}
	shown.TimersRestarted = c.TimersRestarted
	shown.TimersEnded = c.TimersEnded
	return shown
}
