package api

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Pause is a pause as the API shows it.
type Pause struct {
	Scope  string    `json:"scope" enum:"fleet,tenant,bot"`
	Tenant string    `json:"tenant,omitempty"`
	Bot    string    `json:"bot,omitempty"`
	By     string    `json:"by,omitempty"`
	Note   string    `json:"note,omitempty"`
	At     time.Time `json:"at"`

	AdminOnly bool `json:"admin_only,omitempty" doc:"only an admin can end or replace the pause"`
	ByMember  bool `json:"by_member,omitempty" doc:"a member has set it, so members may end it"`
}

// TenantPauseBody says why a tenant is paused, and who may resume it.
type TenantPauseBody struct {
	NoteBody
	AdminOnly bool `json:"admin_only,omitempty" doc:"replace the tenant's pause with one that only an admin can end or replace. For admins"`
}

// newPause returns a pause as the API shows it.
func newPause(p *trigger.Pause) Pause {
	scope := "bot"
	switch {
	case p.TenantID == "":
		scope = "fleet"
	case p.BotID == "":
		scope = "tenant"
	}
	return Pause{scope, p.TenantID, tracker.NameOf(p.BotID), pausedby.Person(p.By), p.Note, p.At, p.AdminOnly, pausedby.IsMember(p.By)}
}

// PausesPage has everything that is paused in a tenant.
type PausesPage struct {
	Items []Pause `json:"items"`
	// Subscriptions has the paused subscriptions. Their effects are held.
	Subscriptions []SubscriptionPause `json:"subscriptions"`
}

// SubscriptionPause says whether a subscription is paused, and by whom.
type SubscriptionPause struct {
	Name      string `json:"name"`
	Paused    bool   `json:"paused"`
	By        string `json:"by,omitempty"`
	Note      string `json:"note,omitempty"`
	Released  int    `json:"released,omitempty" doc:"the number of launches released so far; more can follow within seconds"`
	Discarded int    `json:"discarded,omitempty" doc:"the number of launches discarded so far; more can follow within seconds"`
	Warning   string `json:"warning,omitempty" doc:"after a resume: the trigger was paused because a label in its labels_none had vanished"`

	TimersRestarted int `json:"timers_restarted,omitempty" doc:"the discarded timers of an action that start again from zero, if their cards still match"`
	TimersEnded     int `json:"timers_ended,omitempty" doc:"the discarded timers that don't start again, because the action closes or locks. To start them, disable and enable the trigger"`
}

func newSubscriptionPause(s *trigger.Subscription) SubscriptionPause {
	return SubscriptionPause{Name: s.Name(), Paused: s.Paused, By: pausedby.Person(s.PausedBy), Note: s.PausedWhy}
}

func (a *API) registerPauses(api *routeTable) {
	a.registerPolicies(api)
	onPut(api, "/v1/pause", func(ctx context.Context, in *struct{ Body *NoteBody }) (*one[Pause], error) {
		return a.pause(ctx, trigger.Pause{Note: in.Body.note()})
	}, named("pause-fleet", "Pause the launches of all tenants. For admins."), smallBody, forAdmins)
	onDelete(api, "/v1/pause", func(ctx context.Context, _ *struct{}) (*none, error) {
		return a.resume(ctx, "", "")
	}, named("resume-fleet", "Resume the launches of all tenants. Pauses of individual tenants and bots remain. For admins."), forAdmins)
	onPut(api, "/v1/tenants/{tenant}/pause", func(ctx context.Context, in *struct {
		TenantInput
		Body *TenantPauseBody
	},
	) (*one[Pause], error) {
		body := cmp.Or(in.Body, &TenantPauseBody{})
		if body.AdminOnly && caller(ctx).Role != trigger.RoleAdmin {
			return nil, huma.Error403Forbidden("an admin's token is required for an admin-only pause")
		}
		return a.pause(ctx, trigger.Pause{TenantID: in.Tenant, Note: body.Note, AdminOnly: body.AdminOnly})
	}, named("pause-tenant", "Pause the tenant's launches."), smallBody)
	onDelete(api, "/v1/tenants/{tenant}/pause", func(ctx context.Context, in *struct{ TenantInput }) (*none, error) {
		return a.resume(ctx, in.Tenant, "")
	}, named("resume-tenant", "Resume the tenant's launches. Only an admin can end an admin-only pause."))
	onPut(api, "/v1/tenants/{tenant}/bots/{name}/pause", func(ctx context.Context, in *struct {
		ResourceInput
		Body *NoteBody
	},
	) (*one[Pause], error) {
		bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		return a.pause(ctx, trigger.Pause{TenantID: in.Tenant, BotID: bot.ID, Note: in.Body.note()})
	}, named("pause-bot", "Pause the bot's launches."), smallBody)
	onDelete(api, "/v1/tenants/{tenant}/bots/{name}/pause", func(ctx context.Context, in *struct{ ResourceInput }) (*none, error) {
		bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		return a.resume(ctx, in.Tenant, bot.ID)
	}, named("resume-bot", "Resume the bot's launches."))

	onGet(api, "/v1/pauses", func(ctx context.Context, in *struct {
		After string `query:"after" maxLength:"300" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[Page[Pause]], error) {
		return pageOf(ctx, a, "pauses", a.Store.Pauses(), "", in.After, in.Limit, newPause)
	}, named("list-all-pauses", "List the pauses of launches: of all tenants, individual tenants and bots. For admins."), forAdmins)

	onGet(api, "/v1/tenants/{tenant}/pauses", func(ctx context.Context, in *struct{ TenantInput }) (*one[PausesPage], error) {
		all, err := trigger.ReadPauses(ctx, a.Store.Pauses(), a.Store.Now())
		if err != nil {
			return nil, a.fail(err)
		}
		page := PausesPage{Items: []Pause{}, Subscriptions: []SubscriptionPause{}}
		for i := range all {
			p := newPause(&all[i])
			switch p.Tenant {
			case in.Tenant:
			case "":
				if caller(ctx).Role != trigger.RoleAdmin {
					p.By, p.Note = "", "" // only admins may see who paused all tenants
				}
			default:
				continue
			}
			page.Items = append(page.Items, p)
		}
		subs, err := a.Store.Subscriptions().List(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		for i := range subs {
			if subs[i].Paused {
				page.Subscriptions = append(page.Subscriptions, newSubscriptionPause(&subs[i]))
			}
		}
		return &one[PausesPage]{page}, nil
	}, named("list-pauses", "List what is paused: all tenants, this tenant, its bots and its triggers."))

	onPost(api, "/v1/tenants/{tenant}/subscriptions/{name}/pause", func(ctx context.Context, in *struct {
		ResourceInput
		Body *NoteBody
	},
	) (*one[SubscriptionPause], error) {
		before, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		sub, err := a.Dead.SubscriptionPause(ctx, in.Tenant, before.ID, pauser(ctx), in.Body.note())
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		out := newSubscriptionPause(sub)
		noteChange(ctx, "subscription", sub.ID, newSubscriptionPause(before), out)
		return &one[SubscriptionPause]{out}, nil
	}, named("pause-subscription", "Pause the trigger. Its launches are held until it is resumed."), smallBody)
	onPost(api, "/v1/tenants/{tenant}/subscriptions/{name}/resume", func(ctx context.Context, in *struct {
		ResourceInput
		Body *ResumeBody
	},
	) (*one[SubscriptionPause], error) {
		discards := in.Body != nil && in.Body.Held == "discard"
		before, err := a.Store.Subscriptions().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		change, err := a.Dead.SubscriptionEndPause(ctx, in.Tenant, before.ID, pauser(ctx), discards)
		if err != nil {
			return nil, a.fail(err)
		}
		sub := change.After
		out := newPauseChange(change, discards)
		if before.PausedBy == trigger.PausedByTriggerd {
			out.Warning = "Unless you have updated labels_none, the trigger now acts on cards that were protected: pause it again. It was paused because " + before.PausedWhy + "."
		}
		noteChange(ctx, "subscription", sub.ID, newSubscriptionPause(before), out)
		return &one[SubscriptionPause]{out}, nil
	}, named("resume-subscription", "Resume the trigger, and release or discard its held launches."), smallBody)
}

// ResumeBody says what happens to a subscription's held effects. Without a body they are
// released.
type ResumeBody struct {
	Held string `json:"held,omitempty" enum:"release,discard" doc:"what happens to the held launches; by default release"`
}

func (a *API) pause(ctx context.Context, asked trigger.Pause) (*one[Pause], error) {
	asked.By = pauser(ctx)
	p, err := a.Dead.Pause(ctx, asked)
	if err != nil {
		return nil, a.fail(inBody(err))
	}
	out := newPause(p)
	noteChange(ctx, "pause", pauseID(p.TenantID, p.BotID), nil, out)
	return &one[Pause]{out}, nil
}

func (a *API) resume(ctx context.Context, tenantID, botID string) (*none, error) {
	there, err := a.Dead.ResumeAs(ctx, caller(ctx).Role, tenantID, botID)
	if errors.Is(err, ops.ErrAdminOnly) {
		return nil, huma.Error403Forbidden(err.Error())
	}
	if err != nil {
		return nil, a.fail(err)
	}
	if there {
		p := newPause(&trigger.Pause{TenantID: tenantID, BotID: botID})
		noteChange(ctx, "pause", pauseID(tenantID, botID), p, nil)
	}
	return nil, nil
}

// pauseID returns the id of a pause in the audit log.
func pauseID(tenantID, botID string) string { return cmp.Or(botID, tenantID, "fleet") }
