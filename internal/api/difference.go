package api

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// How long the comparison of two plans may take: in a quick dry run of a draft, in the dry run of a file, and otherwise.
const (
	quickDifferenceTime  = 1500 * time.Millisecond
	dryRunDifferenceTime = 30 * time.Second
	differenceTime       = 3 * time.Second
)

const notCompared = "The plans before and after this change were not compared. Run triggerd plan FILE --diff."

// differenceOfDraft words what saving a draft changes in the plan. The sentence has only counts.
func (a *API) differenceOfDraft(ctx context.Context, draft *trigger.Subscription, quick bool) (string, error) {
	next := *draft
	was, err := a.Store.Subscriptions().Get(ctx, draft.TenantID, draft.Name())
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return "", err
	}
	if err == nil {
		next = *was
		next.SubscriptionSpec = draft.SubscriptionSpec
	}
	config.Subscriptions.Edited(&next, a.Store.Now())
	store, err := a.plannedStore(ctx, draft.TenantID, "", []apply.Change{{Action: apply.Updated, Before: was, After: &next}})
	if err != nil {
		return "", err
	}
	limit := differenceTime
	if quick {
		limit = quickDifferenceTime
	}
	sentence, cut, err := plan.Compare(ctx, store, draft.TenantID, limit)
	if cut && isMember(ctx) { // who can't run the command that compares all cards
		return "", err
	}
	return sentence, err
}

// differencesOfFile words what a file changes in each tenant's plan. Call it before the file is applied, because saved
// triggers act at once. It never fails: applying reports the file's errors.
func (a *API) differencesOfFile(ctx context.Context, file *apply.File, p apply.Params) map[string]string {
	preview, err := apply.Preview(ctx, file, p)
	if err != nil {
		return nil
	}
	byTenant := make(map[string][]apply.Change)
	for _, c := range preview.Changes {
		byTenant[c.Tenant] = append(byTenant[c.Tenant], c)
	}
	deadline := time.Now().Add(differenceTime)
	if p.DryRun {
		deadline = time.Now().Add(dryRunDifferenceTime)
	}
	sentences := make(map[string]string)
	for tenantID, changes := range byTenant {
		isNew := changes[0].Kind == "tenant" && changes[0].Action == apply.Created
		if isNew || !(apply.Result{Changes: changes}).Changed() {
			continue
		}
		sentence := notCompared
		if left := time.Until(deadline); left > 0 {
			var store *planned.Store
			if store, err = a.plannedStore(ctx, tenantID, file.Policy(), changes); err == nil {
				sentence, _, err = plan.Compare(ctx, store, tenantID, left)
			}
			if err != nil {
				sentence = a.failedDifference(ctx, tenantID, err)
			}
		}
		if sentence != "" {
			sentences[tenantID] = sentence
		}
	}
	return sentences
}

// failedDifference logs an error, and returns the sentence that takes the place of the difference.
func (a *API) failedDifference(ctx context.Context, tenantID string, err error) string {
	if ctx.Err() == nil {
		a.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("API: a forecast failed")
	}
	return notCompared
}
