package api

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// BotsHealth has the health of a tenant's bots.
type BotsHealth struct {
	Items []ops.BotHealth `json:"items" doc:"by name"`
}

// Replica is a replica as the API shows it.
type Replica struct {
	Name      string     `json:"name"`
	Alive     bool       `json:"alive" doc:"it sent a heartbeat within the last few seconds"`
	At        time.Time  `json:"at" doc:"the time of its last heartbeat"`
	StartedAt *time.Time `json:"started_at,omitempty"`
	Version   string     `json:"version,omitempty"`
	Slots     int        `json:"slots" doc:"how many launches it can execute concurrently"`
	Busy      int        `json:"busy" doc:"how many it executes now"`
}

func newReplica(r *trigger.Replica, now time.Time) Replica {
	out := Replica{Name: r.Name, Alive: r.Alive(now, maintenance.BeatEveryDefault), At: r.At, Version: r.Version, Slots: r.Slots, Busy: r.Busy}
	if !r.StartedAt.IsZero() {
		out.StartedAt = &r.StartedAt
	}
	return out
}

func (a *API) registerActivity(api *routeTable) {
	a.registerTriggerWork(api)
	few := newCallLimit(4, false)
	onGet(api, "/v1/tenants/{tenant}/overview", func(ctx context.Context, in *struct {
		TenantInput
		Week bool `query:"week" doc:"also count the last seven days' launches of each bot that reports no runs"`
	},
	) (_ *one[ops.Overview], err error) {
		var bots []trigger.Bot
		if in.Week {
			if bots, err = a.Store.Bots().List(ctx, in.Tenant); err != nil {
				return nil, a.fail(err)
			}
		}
		bots = slices.DeleteFunc(bots, func(b trigger.Bot) bool { return b.KnowsRuns() })
		out, err := ops.ReadOverviewWithBots(ctx, a.Store, in.Tenant, bots)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.Overview]{*out}, nil
	}, named("get-overview", "Count the tenant's launches by current state, and by the hour in which they started over the last 24 hours."), few.apply)

	onGet(api, "/v1/tenants/{tenant}/stats/bots", func(ctx context.Context, in *struct {
		TenantInput
		Since string `query:"since" default:"30d" maxLength:"63" doc:"the length of the period, which ends now"`
	},
	) (*one[ops.WorkStats], error) {
		period, err := duration.Parse(in.Since)
		if err != nil || period <= 0 || period > ops.StatsPeriodMax {
			return nil, a.fail(tracker.Fieldf("query.since", "must be a duration of up to 999d, such as 12h or 30d"))
		}
		out, err := ops.ReadWorkStats(ctx, a.Store, in.Tenant, period)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.WorkStats]{*out}, nil
	}, named("get-bot-stats", "Show what each bot did in a period, and what that cost."), few.apply)

	onGet(api, "/v1/tenants/{tenant}/bot-health", func(ctx context.Context, in *struct{ TenantInput }) (*one[BotsHealth], error) {
		bots, err := a.Store.Bots().List(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		out, err := ops.ReadBotHealth(ctx, a.Store, in.Tenant, bots)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[BotsHealth]{BotsHealth{out}}, nil
	}, named("get-bots-health", "Show for each bot whether it accepts launches, and its current activity."), few.apply)

	onGet(api, "/v1/tenants/{tenant}/bots/{name}/health", func(ctx context.Context, in *struct{ ResourceInput }) (*one[ops.BotHealth], error) {
		bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		out, err := ops.ReadBotHealth(ctx, a.Store, in.Tenant, []trigger.Bot{*bot})
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.BotHealth]{out[0]}, nil
	}, named("get-bot-health", "Show whether the bot accepts launches, and its current activity."), few.apply, botReads(botInPath))

	onGet(api, "/v1/replicas", func(ctx context.Context, in *struct{ PageInput }) (*one[Page[Replica]], error) {
		now := a.Store.Now()
		return pageOf(ctx, a, "replicas", a.Store.Replicas(), "", in.After, in.Limit, func(r *trigger.Replica) Replica { return newReplica(r, now) })
	}, named("list-replicas", "List the replicas that sent a heartbeat within the last day. For admins."), forAdmins)
}
