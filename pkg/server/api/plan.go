package api

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/handover"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/service/member"
	"github.com/triggerd/triggerd/internal/service/planned"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const (
	// planStep is how long one call works, and planWait how long it waits for the tenant's other plans.
	planStep = 2 * time.Second
	planWait = 3 * time.Second
)

type planBody plan.Request

type planInput struct {
	TenantInput
	Continue string `query:"continue" maxLength:"4000" doc:"the next of the previous response. Send the same body again"`
	Body     planBody
}

func (a *API) registerPlan(api *routeTable) {
	few := newCallLimit(2, true)
	few.wait = planWait
	saved := &engine.Matchers{}
	onPost(api, "/v1/tenants/{tenant}/plan", func(ctx context.Context, in *planInput) (*one[plan.Plan], error) {
		out, err := a.plan(ctx, in, saved)
		if err != nil {
			return nil, a.refusedFile(err)
		}
		return &one[plan.Plan]{*out}, nil
	}, named("dry-run-plan", "Show what the triggers do to each card if nobody acts, also with a triggers.yaml that is not applied. Changes nothing. A call works for a few seconds: continue with next."),
		readsOnly, few.apply, func(o *huma.Operation) { o.MaxBodyBytes = applyBodyMaxBytes })
}

func (a *API) plan(ctx context.Context, in *planInput, saved *engine.Matchers) (*plan.Plan, error) {
	p := plan.Params{Store: a.Store, TenantID: in.Tenant, Days: in.Body.Days, Matchers: saved, Time: planStep}
	_, err := a.Store.Tenants().Get(ctx, "", in.Tenant)
	if err != nil {
		return nil, err
	}
	if p.Place, err = a.readPlanPlace(in); err != nil {
		return nil, err
	}
	var ofFile plan.Plan
	if in.Body.File != "" {
		if isMember(ctx) {
			return nil, member.ErrFile
		}
		p.Matchers = nil
		if err := a.planWithFile(ctx, &p, in.Body.File, &ofFile); err != nil {
			return nil, err
		}
	}
	if err := a.narrowPlan(ctx, &p, &in.Body); err != nil {
		return nil, err
	}
	out, next, err := plan.Page(ctx, p)
	if err != nil {
		return nil, err
	}
	out.Incomplete = slices.Concat(ofFile.Incomplete, out.Incomplete)
	out.Shared = ofFile.Shared
	if next != nil {
		out.Next = newCursor(in.list(), asJSON(next))
	}
	return out, nil
}

// list names the cards that a cursor is for.
func (in *planInput) list() string { return "plan/" + in.Tenant + "/" + in.Body.Board }

func (a *API) readPlanPlace(in *planInput) (place plan.Place, _ error) {
	if in.Continue == "" {
		return place, nil
	}
	text, err := readCursor(in.list(), in.Continue)
	readable := err == nil && json.Unmarshal([]byte(text), &place) == nil && place.After != nil
	if !readable || a.Store.Now().Sub(place.From).Abs() > duration.Day {
		return place, tracker.Fieldf("query.continue", "must be the next of your previous call for this plan: start again without it")
	}
	return place, nil
}

// planWithFile gives p the store as applying a file would leave it, and adds the file's gaps and warnings to out. The
// details of the changes stay here, because they would tell a viewer whether a guessed URL is the stored one.
func (a *API) planWithFile(ctx context.Context, p *plan.Params, text string, out *plan.Plan) error {
	file, err := apply.Parse("file", []byte(text))
	if err != nil {
		return err
	}
	result, err := apply.Preview(ctx, file.Only(p.TenantID), apply.Params{Store: a.Store, Clock: a.Store, Tenant: p.TenantID})
	if err != nil {
		return err
	}
	if out.Shared, err = a.sharedWithPolicies(ctx, p.TenantID, file.Policy(), result.Changes); err != nil {
		return err
	}
	var logEnd int64
	if head, err := a.Store.HeadGet(ctx, p.TenantID); err == nil {
		logEnd = head.Seq
	} else if !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	store := &planned.Store{Store: a.Store}
	for i := range result.Changes {
		c := &result.Changes[i]
		if c.Action == apply.Unchanged {
			continue
		}
		switch v := c.After.(type) {
		case *trigger.Subscription:
			if was, _ := c.Before.(*trigger.Subscription); was == nil || was.Disabled {
				v.ActiveFromSeq = logEnd // as saving it would (T7, new triggers)
			}
		case *trigger.Hook:
			if c.Action == apply.Created && (len(v.Repositories) > 0 || v.Project != "") {
				out.Incomplete.Add(plan.GapIssues, c.Name, 0)
			}
		}
		planChange(store, c)
	}
	p.Store = store
	store.Handover, err = readHandover(ctx, store, p.TenantID, file.Policy(), result.Changes)
	return err
}

// readHandover returns the handover that an apply reads after it has saved the listed triggers; nil without a policy.
func readHandover(ctx context.Context, store *planned.Store, tenantID, policy string, changes []apply.Change) (*handover.Handover, error) {
	if policy == "" {
		return nil, nil
	}
	midway := &planned.Store{Store: store}
	listed := make(map[string]bool)
	for i := range changes {
		c := &changes[i]
		next, isTrigger := c.After.(*trigger.Subscription)
		if !isTrigger || c.Tenant != tenantID {
			continue
		}
		listed[c.Name] = !c.Dropped
		if was, _ := c.Before.(*trigger.Subscription); c.Dropped {
			leaving := *was
			leaving.ChangedAt = next.ChangedAt
			if leaving.DroppingSince.IsZero() {
				leaving.DroppingSince = next.ChangedAt
			}
			midway.NewTriggers = append(midway.NewTriggers, leaving)
		}
	}
	return handover.Read(ctx, midway, tenantID, policy, listed)
}

// narrowPlan resolves the names of the board and the card.
func (a *API) narrowPlan(ctx context.Context, p *plan.Params, body *planBody) (err error) {
	if body.Board != "" {
		boards, err := p.Store.Boards().List(ctx, p.TenantID)
		if err != nil {
			return err
		}
		found := config.ByName(boards)[body.Board]
		if found == nil {
			return tracker.Fieldf("body.board", "no board has this name")
		}
		p.BoardID = found.ID
	}
	if p.CardID, err = a.cardID(ctx, p.TenantID, "body.card", CardText(body.Card)); err != nil || p.CardID == "" {
		return err
	}
	card, err := a.Board.CardGet(ctx, p.TenantID, p.CardID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return tracker.Fieldf("body.card", "card not found")
	case err == nil && p.BoardID != "" && p.BoardID != card.BoardID:
		return tracker.Fieldf("body.card", "is on another board")
	}
	return err
}
