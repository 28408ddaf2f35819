package api

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Subscription is a subscription (docs/reference/triggers-yaml.md#triggers).
type Subscription struct {
	config.Named
	trigger.SubscriptionSpec
	SubscriptionStatus `json:"status" readOnly:"true"`
}

// SubscriptionStatus is the status of a subscription.
type SubscriptionStatus struct {
	Status
	Paused    bool      `json:"paused" doc:"its launches are held until an operator resumes it"`
	PausedBy  string    `json:"paused_by,omitempty"`
	PausedWhy string    `json:"paused_why,omitempty"`
	ChangedBy string    `json:"changed_by,omitempty" doc:"who last created, edited, enabled or disabled it"`
	ChangedAt time.Time `json:"changed_at,omitempty,omitzero"`
	// ManagedByFile stays set if the file no longer lists the trigger: a tenant can have several files.
	ManagedByFile    bool   `json:"managed_by_file,omitempty" doc:"an applied triggers.yaml has listed it, so applying that file again reverts other edits"`
	Policy           string `json:"policy,omitempty" doc:"the policy whose file owns it"`
	PausedWithPolicy bool   `json:"paused_with_policy,omitempty" doc:"resuming its policy ends its pause"`

	ByMember       bool `json:"by_member,omitempty" doc:"a member has created it, so members may change it"`
	PausedByEditor bool `json:"paused_by_editor,omitempty" doc:"it is a member's, but members can't resume it"`

	// Guard has data about the last resume.
	Guard         trigger.Guard `json:"guard,omitempty,omitzero"`
	Failing       string        `json:"failing,omitempty" doc:"the error, if evaluations of the trigger keep failing"`
	FailingSince  time.Time     `json:"failing_since,omitempty,omitzero"`
	ActiveFromSeq int64         `json:"active_from_seq" doc:"only events after this number can fire it"`
	// Next and Skipped are in the schedule's zone.
	Next     []time.Time     `json:"next,omitempty" doc:"the next five times of its schedule"`
	Skipped  trigger.Skipped `json:"skipped,omitempty,omitzero" doc:"the most recently skipped scheduled times"`
	Requires []string        `json:"requires,omitempty" doc:"features that a replica must support to serve it"`
	Warnings []match.Warning `json:"warnings,omitempty" doc:"conditions that can never hold; omitted in lists"`
	Notes    []string        `json:"notes,omitempty" doc:"in the response to a save: what it does to unfinished launches, and how many timers it makes due"`
}

// showSubscription is newSubscription with the times of the schedule.
func (a *API) showSubscription(refs *config.References, s *trigger.Subscription) Subscription {
	out := newSubscription(refs, s)
	out.Next = s.On.Next(a.Store.Now(), config.NextTimes)
	if skipped := s.Schedule.Skipped; skipped.Why != "" && len(out.Next) > 0 {
		zone := out.Next[0].Location()
		out.Skipped = trigger.Skipped{From: skipped.From.In(zone), To: skipped.To.In(zone), Why: skipped.Why}
	}
	return out
}

func newSubscription(refs *config.References, s *trigger.Subscription) Subscription {
	return Subscription{Named: config.Named{Name: s.Name()}, SubscriptionSpec: config.Shown(s.SubscriptionSpec), SubscriptionStatus: SubscriptionStatus{
		Status: Status{s.Revision, s.UpdatedAt, config.Dangling(refs, &config.Subscriptions, s)},
		Paused: s.Paused, PausedBy: pausedby.Person(s.PausedBy), PausedWhy: s.PausedWhy, Guard: s.Guard, ChangedBy: s.ChangedBy, ChangedAt: s.ChangedAt,
		Failing: s.Failing, FailingSince: s.FailingSince, ActiveFromSeq: s.ActiveFromSeq, Requires: s.Requires, ManagedByFile: s.ManagedByFile,
		Policy: s.Policy, PausedWithPolicy: pausedby.IsPolicy(s.PausedBy),
		ByMember: s.ByMember, PausedByEditor: s.ByMember && !member.MayEnd(s.PausedBy),
	}}
}

// registerStats registers the stats of subscriptions. Their path does not begin with that of
// subscriptions, because one can have the name stats.
func (a *API) registerStats(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/stats/subscriptions", func(ctx context.Context, in *struct {
		ListInput
		Name string `query:"name" maxLength:"63" pattern:"^[a-z0-9-]*$" doc:"only this trigger, on a single page"`
	},
	) (*one[Page[ops.SubscriptionStats]], error) {
		subs, err := a.askedSubscriptions(ctx, &in.ListInput, in.Name)
		if err != nil {
			return nil, err
		}
		stats, err := a.explainer.Stats(ctx, in.Tenant, subs.Body.Items)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[ops.SubscriptionStats]]{Page[ops.SubscriptionStats]{Items: stats, Next: subs.Body.Next}}, nil
	}, named("list-subscription-stats", "List how often each trigger fired recently, and how many of its launches need attention. Paginated like the list of triggers."), newCallLimit(4, false).apply)
}

// askedSubscriptions returns a page of triggers. With a name, the page has only that trigger, if it exists.
func (a *API) askedSubscriptions(ctx context.Context, in *ListInput, name string) (*one[Page[trigger.Subscription]], error) {
	if name == "" {
		return pageOf(ctx, a, config.Subscriptions.Path, a.Store.Subscriptions(), in.Tenant, in.After, in.Limit, func(s *trigger.Subscription) trigger.Subscription { return *s })
	}
	page := &one[Page[trigger.Subscription]]{}
	switch sub, err := a.Store.Subscriptions().Get(ctx, in.Tenant, name); {
	case err == nil:
		page.Body.Items = []trigger.Subscription{*sub}
	case !errors.Is(err, tracker.ErrNotFound):
		return nil, a.fail(err)
	}
	return page, nil
}

func subscriptionResource(a *API) *resource[trigger.Subscription, Subscription] {
	return &resource[trigger.Subscription, Subscription]{
		API: a, kind: &config.Subscriptions, listed: a.showSubscription, save: a.subscriptionSave, remove: a.subscriptionDelete, foresee: a.foreseeEdit,
		show: func(refs *config.References, s *trigger.Subscription) Subscription {
			out := a.showSubscription(refs, s)
			out.Warnings = refs.Warnings(s)
			return out
		},
		create: "Create a trigger.", replace: "Replace the trigger's fields. A pause remains; the error in the field failing is cleared.",
		delete: "Delete the trigger. Its queued launches end with the outcome subscription_gone. A members' trigger's failed launches and events are discarded.",
		parts:  func(s *Subscription) (string, any, *string) { return s.Name, &s.SubscriptionSpec, nil },
	}
}

// subscriptionSave saves a trigger, with the caller as its last editor.
func (a *API) subscriptionSave(ctx context.Context, was, s *trigger.Subscription) ([]Dangling, error) {
	s.ChangedBy = caller(ctx).Name
	s.ChangedAt = s.UpdatedAt
	if s.ManagedByFile {
		s.EditedAt = s.ChangedAt
	}
	if err := a.Store.Subscriptions().Save(ctx, s); err != nil || was == nil {
		return nil, err
	}
	repair.Withdraw(ctx, a.storeOfLaunches(was), a.Logger, was, s)
	if was.BotID != s.BotID {
		if err := repair.Redirect(context.WithoutCancel(ctx), a.Store, s); err != nil {
			a.Logger.Warn().Err(err).Str("tenant", s.TenantID).Str("subscription", s.ID).Msg("API: launches move to their trigger's new bot when they are next claimed")
		}
	}
	return nil, nil
}

// subscriptionDelete deletes a trigger, and has its queued launches ended. If that fails, they end
// when their wait does.
func (a *API) subscriptionDelete(ctx context.Context, s *trigger.Subscription) ([]Dangling, error) {
	err := a.Store.Subscriptions().Delete(ctx, s.TenantID, s.ID, s.Revision)
	if err != nil {
		return []Dangling{}, err
	}
	repair.Withdraw(ctx, a.storeOfLaunches(s), a.Logger, s, nil)
	a.discardAbandoned(ctx, s.TenantID, "the trigger was deleted", func(ctx context.Context) repair.Abandoned {
		return repair.AbandonedWithTrigger(ctx, a.storeOfLaunches(s), s)
	})
	if s.Waits() || s.Schedule.Refresh {
		_ = waiting.Recheck(ctx, a.Store, trigger.SubscriptionKey{TenantID: s.TenantID, SubscriptionID: s.ID}, nil)
	}
	return []Dangling{}, nil
}
