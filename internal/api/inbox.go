package api

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (a *API) registerInbox(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/inbox", func(ctx context.Context, in *struct {
		TenantInput
		Texts     bool `query:"texts" doc:"add whole questions, the texts that releases approve, and assignees to the first 300 items"`
		ItemsOnly bool `query:"items_only" doc:"leave out problems, which cost about as much as get-status"`
	},
	) (*one[ops.Inbox], error) {
		inbox, err := ops.ReadInbox(ctx, a.Store, in.Tenant, in.Texts)
		if err == nil && !in.ItemsOnly && !isMember(ctx) {
			err = a.Health().AddProblems(ctx, in.Tenant, inbox)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.Inbox]{*inbox}, nil
	}, named("get-inbox", "List what waits for a person: questions, holds, pull requests to review, failures, and other problems."))

	onGet(api, "/v1/tenants/{tenant}/cards/{card}/pull-requests", func(ctx context.Context, in *struct{ CardInput }) (*one[Page[ops.PullStatus]], error) {
		card, err := a.Board.CardGet(ctx, in.Tenant, in.Card)
		if err != nil {
			return nil, a.fail(err)
		}
		pulls, err := ops.CardPulls(ctx, a.Store, card)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[ops.PullStatus]]{Page[ops.PullStatus]{Items: pulls}}, nil
	}, named("list-card-pull-requests", "List the card's pull requests with their checks and reviews."))
}
