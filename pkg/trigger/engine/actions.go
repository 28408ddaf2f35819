package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writeback"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file connects the evaluator to package actions.

func (v *Evaluator) actions() *actions.Executor {
	x := &actions.Executor{Board: v.Board, Outbox: v.Store, Config: v.Config, Screen: v.screen(), Evaluator: actionsPort{v}, Outward: v.Outward}
	x.Store = v.Store
	x.Issues, _ = v.root().Outward.(issueReader)
	x.Heads = v.borrowed().heads
	if v.view != nil { // a preview or a plan shares nothing with the worker's attempts
		x.Queues = &v.root().queues
	}
	return x
}

// wakeNextAction wakes the action that follows a settled one on its card (A2, in order).
func (w *EffectWorker) wakeNextAction(ctx context.Context, row *trigger.Effect, s *trigger.Settle) {
	postponed := s.HandBack && s.Error == nil
	if row.Job() != trigger.JobDo || postponed {
		return
	}
	w.waker().Follower(ctx, row, func(ctx context.Context) (*trigger.Effect, error) {
		return w.Evaluator.queues.Next(ctx, w.Outbox, row, w.Clock.Now())
	})
}

// forDo returns a check that applies only to the rows of `do`.
func forDo(run func(*actions.Checks, context.Context) (*rows.Obstacle, error)) check {
	return check{run: func(c *candidate, ctx context.Context) (*rows.Obstacle, error) {
		if c.Row.Job() != trigger.JobDo {
			return nil, nil
		}
		return run(&actions.Checks{Executor: c.v.actions(), Candidate: &c.Candidate}, ctx)
	}}
}

// afterAction completes an attempt at an action or a promotion.
func (v *Evaluator) afterAction(ctx context.Context, row *trigger.Effect, result actions.Result) Evaluation {
	switch {
	case result.Lane != "":
		return v.moveToLane(ctx, row, result.Lane)
	case result.Postponed != nil:
		return handBack(row, result.Postponed)
	case result.Declined:
		return v.close(ctx, row, Evaluation{Outcome: result.Outcome})
	}
	return Evaluation{Outcome: result.Outcome, Err: result.Err, Again: result.Again}
}

// followThen marks a launch whose subscription has gained `then` since the launch was created.
func (v *Evaluator) followThen(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) error {
	if row.HasThen || !row.Job().ForBot() || sub == nil || sub.Then.IsZero() {
		return nil
	}
	err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.EnableThenStep())
	row.HasThen = err == nil
	return err
}

// moveToBulkLane moves a bulk action that is among the ordinary ones: one of `then`, one whose trigger had a bot, or a
// timer that an earlier version has started.
func (v *Evaluator) moveToBulkLane(ctx context.Context, row *trigger.Effect) Evaluation {
	var hook *trigger.Hook
	if rows.ComesFromOutside(row.Event) {
		hooks, err := v.Store.Hooks().List(ctx, row.TenantID)
		if err != nil {
			return Evaluation{Err: rows.Lookup(err)}
		}
		hook = writeback.HookFor(hooks, &row.Event)
	}
	return v.moveToLane(ctx, row, rows.BulkActionLane(row, hook))
}

// moveToLane hands a claimed row back into another lane.
func (v *Evaluator) moveToLane(ctx context.Context, row *trigger.Effect, lane string) Evaluation {
	row.Lane = lane
	err := v.Store.EffectUpdate(ctx, row.Fence(), trigger.TouchStep(v.Board.Clock.Now()).InLane(lane))
	return Evaluation{Wait: time.Millisecond, Err: rows.Lookup(err)}
}

// actionsPort implements actions.Evaluator.
type actionsPort struct{ v *Evaluator }

func (p actionsPort) Matcher(sub *trigger.Subscription) *match.Matcher { return p.v.matcher(sub) }

func (p actionsPort) Conditions(ctx context.Context, sub *trigger.Subscription, row *trigger.Effect, card *tracker.Card) (*match.Matcher, error) {
	return p.v.conditions(ctx, sub, row, card)
}

func (p actionsPort) EventFor(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card) *trigger.Event {
	return p.v.eventFor(row, sub, card)
}

func (p actionsPort) LendSlot() (done func()) { return p.v.lendSlot() }

func (p actionsPort) Recheck(ctx context.Context, action rows.Candidate) (*rows.Obstacle, error) {
	c := &candidate{Candidate: action, v: p.v}
	for _, check := range []func(context.Context) (*rows.Obstacle, error){c.checkConditions, c.checkIdle, c.checkSwept} {
		if obstacle, err := check(ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

func (p actionsPort) StatusScopes(tenantID string) *editplan.StatusScopes {
	if set, _ := p.v.borrowed().cache.tenants.Get(tenantID); set != nil {
		return set.statusScopes.Load()
	}
	return nil
}

// MayHaveTrigger asks the tail's cache, provided that the cache has this revision of sub.
func (p actionsPort) MayHaveTrigger(sub *trigger.Subscription, test func(*trigger.Subscription) bool) bool {
	set, _ := p.v.borrowed().cache.tenants.Get(sub.TenantID)
	if set == nil || !set.has(trigger.SubscriptionRef{ID: sub.ID, Revision: sub.Revision, UpdatedAt: sub.UpdatedAt}) {
		return true
	}
	for _, other := range set.subs {
		if test(other.Subscription()) {
			return true
		}
	}
	return false
}
