package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planStatus sets the status of a listed trigger, and notes what the person who applies the file may not expect. was
// is nil for a new trigger.
func (t *tenantPlan) planStatus(path string, c *Change, was, next *trigger.Subscription) {
	if next.ByMember { // the file does not change it
		return
	}
	next.ChangedBy = t.editor()
	next.ChangedAt = t.now
	next.DroppedAt = time.Time{}
	if was != nil {
		t.planAdoption(path, c, was)
	}
	// An unchanged trigger is not saved otherwise, so it gets a write of its own, once.
	recorded := t.recordFile(next)
	if c.Action == Unchanged && (recorded || next.FileDigest != was.FileDigest) {
		t.steps = append(t.steps, step{write: func(ctx context.Context) error { return t.saveRecord(ctx, was, next.FileDigest) }})
	}
	if c.Action == Updated && !was.EditedAt.IsZero() && was.EditedAt.Equal(was.ChangedAt) {
		c.notef("the file reverts the edit by %s at %s", was.ChangedBy, was.ChangedAt.UTC().Format("2006-01-02 15:04 MST"))
	}
	pause := t.policy.pause
	starts := was == nil || was.Disabled
	switch {
	case next.Disabled:
	case isPaused(next):
		c.notef("paused %s", showPause(next))
	case starts && pause.by != "":
		next.Paused = true
		next.PausedBy = pause.by
		next.PausedWhy = pause.why
		c.notef("starts paused, because %s", pause.cause)
	}
}

// editor returns who is recorded as the last editor of the triggers that change.
func (p *Params) editor() string { return cmp.Or(p.By, "apply") }

// isPaused reports whether a trigger has another pause than that of an apply.
func isPaused(s *trigger.Subscription) bool { return s.Paused && s.PausedBy != pausedby.Apply }

func showPause(s *trigger.Subscription) string {
	return "by " + wording.Who(s.PausedBy) + wording.Colon(s.PausedWhy)
}

// planAdoption checks that the file may own a stored trigger.
func (t *tenantPlan) planAdoption(path string, c *Change, was *trigger.Subscription) {
	switch policy := t.file.policy; {
	case policy == "" || policy == was.Policy:
	case t.Adopt && !was.DroppingSince.IsZero():
		t.errorf(path+".name", "an apply of the policy %s has begun to drop the trigger %s: first apply that policy's file again", was.Policy, was.Name())
	case t.Adopt && was.Policy != "":
		c.Adopted = true
		c.notef("moves from the policy %s to %s", was.Policy, policy)
	case was.Policy != "" && !was.Disabled:
		t.errorf(path+".name", "the trigger %s belongs to the policy %s: choose another name. To move it to this policy, use --adopt", was.Name(), was.Policy)
	default:
		c.Adopted = true
		c.notef("joins the policy %s", policy)
	}
}

// recordFile records that the file manages the trigger, and reports whether that changes it.
func (t *tenantPlan) recordFile(s *trigger.Subscription) bool {
	if t.Unmanaged && t.file.policy == "" {
		return false
	}
	policy := cmp.Or(t.file.policy, s.Policy)
	managed := s.ManagedByFile || !t.Unmanaged
	recorded := s.ManagedByFile == managed && s.Policy == policy && s.EditedAt.IsZero()
	s.ManagedByFile = managed
	s.Policy = policy
	s.EditedAt = time.Time{}
	return !recorded
}

// saveRecord saves only the file's digest and what recordFile sets. It keeps the trigger's last editor, timers and schedule.
func (t *tenantPlan) saveRecord(ctx context.Context, was *trigger.Subscription, digest string) error {
	return t.update(ctx, "record the file of", was.ID, func(s *trigger.Subscription) (bool, error) {
		adoptedElsewhere := s.Policy != was.Policy && s.Policy != t.file.policy
		if adoptedElsewhere || !s.ChangedAt.Equal(was.ChangedAt) {
			return false, tracker.ErrConflict
		}
		s.Revision++
		hasNewDigest := s.FileDigest != digest
		s.FileDigest = digest
		return t.recordFile(s) || hasNewDigest, nil
	})
}

// update changes a trigger as it is now, unless it is deleted. change reports whether there is anything to save. A
// concurrent write repeats only this step: replicas that start together must not exhaust their tries.
func (t *tenantPlan) update(ctx context.Context, op, id string, change func(*trigger.Subscription) (bool, error)) error {
	wrap := func(err error) error {
		if err == nil || errors.Is(err, tracker.ErrNotFound) {
			return nil
		}
		return fmt.Errorf("%s the trigger %s/%s: %w", op, t.spec.ID, tracker.NameOf(id), err)
	}
	table := t.Store.Subscriptions()
	for range retry.Attempts(ctx) {
		s, err := table.Get(ctx, t.spec.ID, id)
		if err != nil {
			return wrap(err)
		}
		if changed, err := change(s); !changed {
			return wrap(err)
		}
		if err := table.Save(ctx, s); !errors.Is(err, tracker.ErrConflict) {
			return wrap(err)
		}
	}
	return wrap(tracker.ErrConflict)
}
