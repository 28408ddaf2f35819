package api

import (
	"context"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// RunBody names the card that a subscription is run for.
type RunBody struct {
	Card CardText `json:"card,omitempty"`
	All  bool     `json:"all,omitempty" doc:"apply the trigger to all cards that meet its conditions now. It approves no text, and holds and max_per_card apply. A schedule with a board needs neither card nor all"`
}

// RunStarted is the effect that launches the bot.
type RunStarted struct {
	Effect string `json:"effect" doc:"the id of the launch, which is created within a second. After a run for all cards it is empty, except for a digest"`
	Cards  *int   `json:"cards,omitempty" doc:"after a run for all cards: how many match. Their launches are created in the background"`
}

func (a *API) registerRun(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/subscriptions/{name}/run", func(ctx context.Context, in *struct {
		ResourceInput
		Body *RunBody
	},
	) (*one[RunStarted], error) {
		id, _ := newID(ctx)
		p := ops.RunParams{TenantID: in.Tenant, SubscriptionID: in.Name, Actor: actor(ctx), ID: id, Asked: madeAt(id)}
		if in.Body != nil {
			card, err := a.cardIDBy(ctx, a.cardsOf(in.Tenant).forTrigger(in.Name), "body.card", in.Body.Card)
			if err != nil {
				return nil, a.fail(err)
			}
			p.CardID = card
		}
		out, err := a.runSubscription(ctx, p, in.Body != nil && in.Body.All)
		if err != nil {
			return nil, a.fail(inBody(err))
		}
		if out.Effect == "" {
			noteChange(ctx, "subscription", in.Name, nil, out)
		} else {
			noteChange(ctx, "effect", out.Effect, nil, out)
		}
		return &one[RunStarted]{out}, nil
	}, named("run-subscription", "Launch the trigger's bot now, regardless of its conditions, even if it is paused or disabled. Or apply the trigger to all matching cards."), creates, smallBody)

	onGet(api, "/v1/tenants/{tenant}/subscriptions/{name}/cards", func(ctx context.Context, in *struct {
		ResourceInput
		All bool `query:"all" doc:"list up to 10,000 cards"`
	},
	) (*one[ops.Matching], error) {
		list := a.explainer.Matching
		if in.All {
			list = a.explainer.AllMatching
		}
		found, err := list(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[ops.Matching]{*found}, nil
	}, named("get-subscription-cards", "Count the cards that a run for all cards would fire the trigger for, and list the first 50."), newCallLimit(4, false).apply)
}

// runSubscription runs a subscription once, or for all matching cards.
func (a *API) runSubscription(ctx context.Context, p ops.RunParams, all bool) (RunStarted, error) {
	if all && p.CardID != "" {
		return RunStarted{}, tracker.Fieldf("all", "can't be combined with card")
	}
	sub, err := a.Store.Subscriptions().Get(ctx, p.TenantID, p.SubscriptionID)
	if err == nil && sub.ByMember {
		err = a.checkRunLimit(ctx, p.TenantID)
	}
	if err != nil {
		return RunStarted{}, err
	}
	if !all && p.CardID == "" {
		all = sub.Sweeps()
	}
	if !all {
		effect, err := a.Dead.SubscriptionRun(ctx, p)
		return RunStarted{Effect: effect}, err
	}
	ran, err := ops.RunAll(ctx, a.Store, a.Dead.Board.Relay, p)
	return RunStarted{Effect: ran.EffectID, Cards: &ran.Cards}, err
}

// madeAt returns when an id was made (newID).
func madeAt(id string) time.Time {
	u, err := uuid.Parse(id)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(u.Time().UnixTime())
}
