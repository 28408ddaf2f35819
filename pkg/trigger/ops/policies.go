package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PolicyChange is one of a policy's triggers, before and after the policy was paused or resumed.
type PolicyChange struct {
	Before, After *trigger.Subscription
	// Rows counts the held rows that a resume has released or discarded so far.
	Rows int
	// TimersRestarted counts the discarded timers of a `do` that start again, and TimersEnded those that don't,
	// because the action closes or locks.
	TimersRestarted, TimersEnded int
}

// PolicyPause pauses all triggers of a policy. A trigger that is paused already keeps that pause. After an error, the
// result has the triggers that were handled.
func (dl *DeadLetters) PolicyPause(ctx context.Context, tenantID, policy, by, why string) ([]PolicyChange, error) {
	if err := checkBy(by, why); err != nil {
		return nil, err
	}
	subs, err := dl.policyTriggers(ctx, tenantID, policy)
	if err != nil {
		return nil, err
	}
	return changeEach(subs, func(id string) (PolicyChange, error) {
		s, err := dl.setPaused(ctx, tenantID, id, "pause", func(s *trigger.Subscription) bool {
			if s.Paused && s.PausedBy != pausedby.Apply {
				return false
			}
			s.Paused = true
			s.PausedBy = pausedby.Policy(by)
			s.PausedWhy = why
			return true
		})
		return PolicyChange{After: s}, err
	})
}

// PolicyResume ends the pauses that PolicyPause has set, as SubscriptionResume or SubscriptionDiscard does. After an
// error, the result has the triggers that were handled.
func (dl *DeadLetters) PolicyResume(ctx context.Context, tenantID, policy, by string, discard bool) ([]PolicyChange, error) {
	subs, err := dl.policyTriggers(ctx, tenantID, policy)
	if err != nil {
		return nil, err
	}
	slices.Reverse(subs)
	r := newResumption(tenantID, by, discard)
	r.ofPolicy = true
	changes, err := changeEach(subs, func(id string) (PolicyChange, error) { return dl.endPause(ctx, r, id) })
	// All pauses end first, so that a released action waits for the held ones that precede it (A2, in order).
	for i := range changes {
		changes[i].Rows += dl.releaseHeld(ctx, r, changes[i].After.ID)
	}
	return changes, err
}

// policyTriggers returns a policy's triggers. Timers and sweeps come first: they must not run without the triggers that
// clear their warnings.
func (dl *DeadLetters) policyTriggers(ctx context.Context, tenantID, policy string) ([]*trigger.Subscription, error) {
	all, err := dl.Store.Subscriptions().List(ctx, tenantID)
	if err != nil {
		return nil, fmt.Errorf("read policy %s: %w", policy, err)
	}
	var byTime, others []*trigger.Subscription
	for i := range all {
		switch s := &all[i]; {
		case s.Policy == "" || s.Policy != policy:
		case s.Timed() || s.Sweeps():
			byTime = append(byTime, s)
		default:
			others = append(others, s)
		}
	}
	if len(byTime)+len(others) == 0 {
		return nil, fmt.Errorf("read policy %s: %w", policy, tracker.ErrNotFound)
	}
	return slices.Concat(byTime, others), nil
}

// changeEach changes triggers in order, and skips those that are deleted meanwhile.
func changeEach(subs []*trigger.Subscription, change func(id string) (PolicyChange, error)) (changes []PolicyChange, _ error) {
	for _, before := range subs {
		switch c, err := change(before.ID); {
		case err == nil:
			c.Before = before
			changes = append(changes, c)
		case !errors.Is(err, tracker.ErrNotFound):
			return changes, err
		}
	}
	return changes, nil
}
