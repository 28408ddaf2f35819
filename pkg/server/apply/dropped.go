package apply

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// endPolicy plans the writes that follow those of the listed triggers (A6, policies). A dropped trigger keeps its
// DroppingSince until the last of them, so that the next apply completes an interrupted one.
func (t *tenantPlan) endPolicy(ctx context.Context) error {
	p := &t.policy
	if len(p.dropped)+len(p.relisted) == 0 {
		return nil
	}
	var finishing []step
	t.planHandover((*handover.Handover).Collect)
	for _, s := range p.dropped {
		work, err := handover.WorkOf(ctx, t.Store, s)
		if err != nil {
			return err
		}
		c := t.change(config.Subscriptions.Name, s.Name(), s.ID, false, nil)
		t.describeDropped(c, s, work, t.Prune)
		if !s.Disabled {
			disabling := *c
			t.describeDropped(&disabling, s, work, false)
			t.steps = append(t.steps, step{&disabling, func(ctx context.Context) error { return t.disableDropped(ctx, s) }})
		}
		if c.Action != Unchanged {
			finishing = append(finishing, step{c, func(ctx context.Context) error { return t.finishDropped(ctx, c, s, work.Timers) }})
		}
	}
	t.planHandover((*handover.Handover).Settle)
	for _, s := range p.relisted {
		t.steps = append(t.steps, step{write: func(ctx context.Context) error { return t.endDropping(ctx, s) }})
	}
	t.steps = append(t.steps, finishing...)
	return nil
}

func (t *tenantPlan) planHandover(phase func(*handover.Handover, context.Context) error) {
	t.steps = append(t.steps, step{write: func(ctx context.Context) error {
		h, err := handover.Read(ctx, t.Store, t.spec.ID, t.file.policy, t.policy.listed)
		if err != nil {
			return fmt.Errorf("read the policy %s/%s: %w", t.spec.ID, t.file.policy, err)
		}
		return phase(h, ctx)
	}})
}

// withoutPruned returns the stored resources that the apply doesn't delete. Only those count against the tenant's size,
// so that a large policy can be replaced.
func withoutPruned[T any](ctx context.Context, t *tenantPlan, stored []T) ([]T, error) {
	if _, ofTriggers := any(stored).([]trigger.Subscription); !ofTriggers || !t.Prune {
		return stored, nil
	}
	pruned := make(map[string]bool)
	for _, s := range t.policy.dropped {
		work, err := handover.WorkOf(ctx, t.Store, s)
		if err != nil {
			return nil, err
		}
		pruned[s.ID] = !work.NeedsTrigger()
	}
	return slices.DeleteFunc(slices.Clone(stored), func(v T) bool { return pruned[trigger.KeyOf(&v).ID] }), nil
}

// describeDropped decides what becomes of a dropped trigger. One with unfinished work is not deleted, because a launch
// needs its trigger's args and its rule for outsiders.
func (t *tenantPlan) describeDropped(c *Change, s *trigger.Subscription, work handover.Work, prune bool) {
	*c = Change{Tenant: c.Tenant, Kind: c.Kind, Name: c.Name, ID: c.ID, Dropped: true, Before: s, Warnings: c.Warnings}
	t.noteUndo(c)
	switch {
	case prune && !work.NeedsTrigger():
		c.Action = Deleted
		c.Details = []string{"deleted, because the file has dropped it"}
	case isRetired(s):
		c.Action = Unchanged
		c.After = s
	default:
		c.Action = Updated
		c.After = t.disabled(s)
		c.Details = []string{"disabled, because the file has dropped it"}
	}
	if work.Timers > 0 && !s.Disabled {
		c.Details = append(c.Details, "ends "+wording.Plural(work.Timers, "timer"))
	}
	if work.Launches > 0 {
		c.Details = append(c.Details, "holds "+wording.Plural(work.Launches, "unsent launch")+" for you to release or discard")
	}
	if work.Failures > 0 {
		c.notef("keeps %s: to send one, retry it and then release it", wording.Plural(work.Failures, "failure"))
	}
	switch {
	case !prune:
	case work.Launches > 0:
		c.notef("not deleted while it has held launches: release or discard them, and apply with --prune again")
	case work.NeedsTrigger():
		c.notef("not deleted while it has failures or runs in progress: apply with --prune again when they have ended")
	}
}

// disabled returns the next revision of a dropped trigger.
func (t *tenantPlan) disabled(was *trigger.Subscription) *trigger.Subscription {
	s := *was
	s.Disabled = true
	s.ChangedBy = t.editor()
	s.ChangedAt = t.now
	s.DroppedAt = t.now
	s.EditedAt = time.Time{}
	config.Subscriptions.Edited(&s, t.now)
	s.Timer.FiredUpTo = firedUpTo(was)
	return &s
}

// pauseDropped stops a dropped trigger before the listed ones are saved. It still matches events.
func (t *tenantPlan) pauseDropped(ctx context.Context, was *trigger.Subscription) error {
	return t.update(ctx, "pause", was.ID, func(s *trigger.Subscription) (bool, error) {
		enabledSince := was.Disabled && !s.Disabled
		switch {
		case s.Policy != was.Policy, isPaused(s) != isPaused(was), enabledSince:
			return false, tracker.ErrConflict
		case s.Disabled, s.Paused && !s.DroppingSince.IsZero():
			return false, nil
		}
		if s.DroppingSince.IsZero() {
			s.DroppingSince = t.now
		}
		if !s.Paused {
			s.Paused = true
			s.PausedBy = pausedby.Apply
			s.PausedWhy = pausedby.ApplyWhy
		}
		s.Edited(t.now)
		return true, nil
	})
}

func (t *tenantPlan) disableDropped(ctx context.Context, was *trigger.Subscription) error {
	return t.update(ctx, "disable", was.ID, func(s *trigger.Subscription) (bool, error) {
		switch {
		case s.Disabled:
			return false, nil
		case s.DroppingSince.IsZero(): // a concurrent apply has listed it
			return false, tracker.ErrConflict
		}
		*s = *t.disabled(s)
		return true, nil
	})
}

// finishDropped deletes a dropped trigger, or leaves it disabled. It counts the launches again, since the handover has
// changed them.
func (t *tenantPlan) finishDropped(ctx context.Context, c *Change, was *trigger.Subscription, timers int) error {
	work, err := handover.WorkOf(ctx, t.Store, was)
	if err != nil {
		return err
	}
	work.Timers = timers
	t.describeDropped(c, was, work, t.Prune)
	if c.Action != Deleted {
		return t.endDropping(ctx, was)
	}
	if err := t.deleteDropped(ctx, was); err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return fmt.Errorf("delete the trigger %s/%s: %w", t.spec.ID, was.Name(), err)
	}
	return nil
}

func (t *tenantPlan) deleteDropped(ctx context.Context, was *trigger.Subscription) error {
	s, err := t.Store.Subscriptions().Get(ctx, t.spec.ID, was.ID)
	if err != nil {
		return err
	}
	if !s.Disabled || s.Policy != was.Policy {
		return tracker.ErrConflict
	}
	// The scheduler ends the timers only of a trigger that exists.
	if err := waiting.Recheck(ctx, t.Store, trigger.SubscriptionKey{TenantID: s.TenantID, SubscriptionID: s.ID}, s); err != nil {
		return err
	}
	return t.Store.Subscriptions().Delete(ctx, s.TenantID, s.ID, s.Revision)
}

// endDropping removes what pauseDropped has set. Any other pause stays, in case the file lists the trigger again.
func (t *tenantPlan) endDropping(ctx context.Context, was *trigger.Subscription) error {
	err := t.update(ctx, "end the pause of", was.ID, func(s *trigger.Subscription) (bool, error) {
		if s.DroppingSince.IsZero() {
			return false, nil
		}
		s.DroppingSince = time.Time{}
		if s.PausedBy == pausedby.Apply {
			s.Paused = false
			s.PausedBy = ""
			s.PausedWhy = ""
		}
		s.Edited(t.now)
		return true, nil
	})
	if err == nil {
		return handover.Release(ctx, t.Store, was)
	}
	return err
}
