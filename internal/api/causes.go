package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (a *API) registerCauses(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/effects/causes", func(ctx context.Context, in *struct {
		TenantInput
		Cause     string `query:"cause" maxLength:"16" pattern:"^[0-9a-f]*$" doc:"only this cause"`
		Bot       string `query:"bot" maxLength:"120" pattern:"^[a-z0-9~-]*$" doc:"only effects of this bot"`
		NewerThan string `query:"newer_than" maxLength:"20" doc:"only effects that have been waiting for less than this time, such as 90m or 24h"`
		Text      string `query:"text" maxLength:"200" doc:"only effects with this text in the card's name or title, or in the error"`
		Effects   int    `query:"effects" minimum:"0" maximum:"100" default:"3" doc:"how many effects of each cause to list"`
		Shared    bool   `query:"shared" doc:"group failed effects as get-failures does, and not by their texts. bot may then have several names, separated by commas"`
	},
	) (*one[ops.CauseList], error) {
		filter, err := a.effectFilter(ctx, in.Tenant, &FilterInput{Bot: in.Bot, NewerThan: in.NewerThan}, "query")
		if err != nil {
			return nil, a.fail(err)
		}
		p := ops.CausesParams{TenantID: in.Tenant, BotID: filter.BotID, From: filter.UpdatedFrom, Selection: trigger.Selection{Text: in.Text}, Effects: in.Effects, Shared: in.Shared}
		if in.Cause != "" {
			p.Causes = []string{in.Cause}
		}
		list, err := ops.Causes(ctx, a.Store, p)
		if err != nil {
			return nil, a.fail(err)
		}
		if in.Cause+in.Bot+in.NewerThan+in.Text == "" && !isMember(ctx) {
			health := a.Health()
			health.Served = true // list what is late, also if no replica runs
			report, err := a.healthReport(ctx, health, health.CheckBesideInbox, in.Tenant)
			if err != nil {
				return nil, a.fail(err)
			}
			list.AddTroubles(report.Troubles)
		}
		return &one[ops.CauseList]{*list}, nil
	}, named("get-causes", "List the effects that need attention, grouped by cause: failed, held, unconfirmed, and runs that need input."), newCallLimit(8, false).apply)

	onGet(api, "/v1/tenants/{tenant}/effects/causes/count", func(ctx context.Context, in *struct{ TenantInput }) (*one[ops.CauseCount], error) {
		count, err := ops.CountCauses(ctx, a.Store, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.CauseCount]{count}, nil
	}, named("count-causes", "Count the causes for which effects need attention."))
}
