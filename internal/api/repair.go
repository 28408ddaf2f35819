package api

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// foreseeEdit says what an edit does to a trigger's unfinished launches. next is nil for a deletion.
func (a *API) foreseeEdit(ctx context.Context, was, next *trigger.Subscription) []string {
	return repair.Foresee(ctx, a.storeOfLaunches(was), was, next)
}

// storeOfLaunches returns the store from which to read a trigger's launches. A member's view hides their bodies.
func (a *API) storeOfLaunches(s *trigger.Subscription) trigger.Store {
	if view, ok := a.Store.(member.View); ok && s.ByMember {
		return view.Store
	}
	return a.Store
}

// foreseeBotEdit is foreseeEdit for a bot.
func (a *API) foreseeBotEdit(ctx context.Context, was, next *trigger.Bot) []string {
	if next != nil {
		return nil
	}
	return repair.ForeseeWithoutBot(ctx, a.Store, was)
}

// discardsAtOnce is how many rows discardAbandoned decides concurrently, so that they share their commands.
const discardsAtOnce = 32

// discardAbandoned discards the rows of a members' trigger or bot that has just been deleted, also if the caller is
// gone. The deletion stands whatever happens here, and a person can discard a row that remains.
func (a *API) discardAbandoned(ctx context.Context, tenantID, note string, abandoned func(context.Context) repair.Abandoned) {
	ctx = context.WithoutCancel(ctx)
	var discards errgroup.Group
	discards.SetLimit(discardsAtOnce)
	var readErr error
	for row, err := range abandoned(ctx) {
		if readErr = err; err != nil {
			break
		}
		d := trigger.Decision{TenantID: tenantID, EffectID: row.ID, Action: trigger.ActionDiscard, By: caller(ctx).Name, Note: note}
		discards.Go(func() error {
			return task.Run(&a.Logger, func() error {
				_, err := a.Dead.Decide(ctx, d)
				return err
			})
		})
	}
	if err := errors.Join(readErr, discards.Wait()); err != nil {
		a.Logger.Warn().Err(err).Str("tenant", tenantID).Msg("API: some failed launches of a deleted trigger or bot were not discarded")
	}
}

// foreseeDraft adds to a dry run what saving the draft does to the launches of the stored trigger of its name.
func (a *API) foreseeDraft(ctx context.Context, draft *trigger.Subscription, in *DryRunInput, dry *ops.DryRun) error {
	was, err := a.Store.Subscriptions().Get(ctx, draft.TenantID, draft.Name())
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	next := *was
	next.SubscriptionSpec = draft.SubscriptionSpec
	dry.IfSaved = a.foreseeEdit(ctx, was, &next)
	if in.IfDeleted {
		dry.IfDeleted = a.foreseeEdit(ctx, was, nil)
	}
	return nil
}

// markCorrected sets Corrected in the effects, which show the rows.
func (a *API) markCorrected(ctx context.Context, rows []*trigger.Effect, effects []Effect) error {
	corrected, err := repair.Corrected(ctx, a.Store, rows)
	for i := range effects {
		effects[i].Corrected = corrected[effects[i].ID]
	}
	return err
}

// sharedWithPolicies warns of a file's bots and triggers that another policy uses or owns. A plan compares no secret,
// and must not confirm a guessed URL, so it warns of unchanged ones too.
func (a *API) sharedWithPolicies(ctx context.Context, tenantID, policy string, changes []apply.Change) (warnings []string, _ error) {
	stored, err := a.Store.Subscriptions().List(ctx, tenantID)
	for i := range changes {
		switch v := changes[i].After.(type) {
		case *trigger.Bot:
			warnings = append(warnings, repair.OtherUsers(policy, v, stored)...)
		case *trigger.Subscription:
			warnings = append(warnings, repair.OtherOwner(policy, v)...)
		}
	}
	return warnings, err
}
