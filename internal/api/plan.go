package api

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/server/apply"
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
	Compare  bool   `query:"compare" doc:"with a file: also plan the saved triggers, and say what differs"`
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
	if a.isMemberView() {
		p.Called = naming.WithTriggers(ctx, declared.NewNames(ctx, a.Store.Boards(), a.Store, in.Tenant), a.Store, in.Tenant).ForMembers()
	}
	_, err := a.Store.Tenants().Get(ctx, "", in.Tenant)
	if err != nil {
		return nil, err
	}
	if p.Place, err = a.readPlanPlace(in); err != nil {
		return nil, err
	}
	if in.Body.File == "" && (in.Compare || in.Body.Prune || in.Body.Adopt) {
		return nil, tracker.Fieldf("body.file", "is required with compare, prune or adopt")
	}
	if in.Compare {
		p.Baseline = a.Store
	}
	var ofFile plan.Plan
	if in.Body.File != "" {
		if isMember(ctx) {
			return nil, member.ErrFile
		}
		p.Matchers = nil
		if err := a.planWithFile(ctx, &p, &in.Body, &ofFile); err != nil {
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
	if out.RunLimit, err = a.runLimitOfPlan(ctx, in.Tenant); err != nil {
		return nil, err
	}
	out.Finish()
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
func (a *API) planWithFile(ctx context.Context, p *plan.Params, body *planBody, out *plan.Plan) error {
	file, err := apply.Parse("file", []byte(body.File))
	if err != nil {
		return err
	}
	result, err := apply.Preview(ctx, file.Only(p.TenantID), apply.Params{Store: a.Store, Clock: a.Store, Tenant: p.TenantID, Prune: body.Prune, Adopt: body.Adopt})
	if err != nil {
		return err
	}
	if out.Shared, err = a.sharedWithPolicies(ctx, p.TenantID, file.Policy(), result.Changes); err != nil {
		return err
	}
	for _, c := range result.Changes {
		for _, w := range c.Warnings {
			ofWholeTrigger := c.Kind == config.Subscriptions.Name && w.Field == "name"
			if ofWholeTrigger && !slices.Contains(out.Shared, w.Message) {
				out.Shared = append(out.Shared, w.Message)
			}
		}
		hook, isHook := c.After.(*trigger.Hook)
		if isHook && c.Action == apply.Created && (len(hook.Repositories) > 0 || hook.Project != "") {
			out.Incomplete.Add(plan.GapIssues, c.Name, 0)
		}
	}
	p.Store, err = a.plannedStore(ctx, p.TenantID, file.Policy(), result.Changes)
	return err
}

// plannedStore returns the store as one tenant's unsaved changes would leave it.
func (a *API) plannedStore(ctx context.Context, tenantID, policy string, changes []apply.Change) (_ *planned.Store, err error) {
	var logEnd int64
	if head, err := a.Store.HeadGet(ctx, tenantID); err == nil {
		logEnd = head.Seq
	} else if !errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	store := &planned.Store{Store: a.Store}
	for i := range changes {
		c := &changes[i]
		if c.Action == apply.Unchanged {
			continue
		}
		was, _ := c.Before.(*trigger.Subscription)
		if next, ok := c.After.(*trigger.Subscription); ok && (was == nil || was.Disabled) {
			next.ActiveFromSeq = logEnd // as saving it would (T7, new triggers)
		}
		planChange(store, c)
	}
	store.Handover, err = readHandover(ctx, store, tenantID, policy, changes)
	return store, err
}

// resourceAfter returns what a change leaves. A pruned trigger is returned as disabled, which it is during its handover.
func resourceAfter(c *apply.Change, now time.Time) any {
	was, isTrigger := c.Before.(*trigger.Subscription)
	if !isTrigger || c.Action != apply.Deleted {
		return c.After
	}
	pruned := *was
	pruned.Disabled = true
	pruned.ChangedAt = now
	return &pruned
}

// readHandover returns the handover that an apply reads after it has saved the listed triggers; nil without a policy.
func readHandover(ctx context.Context, store *planned.Store, tenantID, policy string, changes []apply.Change) (*handover.Handover, error) {
	if policy == "" {
		return nil, nil
	}
	midway := &planned.Store{Store: store}
	now := store.Now()
	for i := range changes { // all changes of one apply have the same time
		if s, ok := changes[i].After.(*trigger.Subscription); ok && changes[i].Action != apply.Unchanged {
			now = s.ChangedAt
		}
	}
	listed := make(map[string]bool)
	for i := range changes {
		c := &changes[i]
		next, isTrigger := resourceAfter(c, now).(*trigger.Subscription)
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
