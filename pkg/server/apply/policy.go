package apply

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Policy returns the name of the policy that the file describes; "" if it names none.
func (f *File) Policy() string { return f.policy }

// policyPlan compares a tenant's triggers with the file in the other direction: what does the file lack?
type policyPlan struct {
	// stored has all of the tenant's triggers, and acted the ids of the changed ones that have acted in the last day.
	stored []trigger.Subscription
	acted  map[string]bool
	// listed has the names of the file's triggers.
	listed map[string]bool
	// dropped are the policy's other triggers, unless there is nothing left to do about them.
	dropped []*trigger.Subscription
	// relisted are listed triggers that an interrupted apply had begun to drop.
	relisted []*trigger.Subscription
	// pause is the pause of the triggers that the file creates or enables.
	pause inheritedPause
}

// inheritedPause is empty if new triggers start running.
type inheritedPause struct{ by, why, cause string }

// beginPolicy finds the triggers that the file lacks, and plans the pauses of the dropped ones.
func (t *tenantPlan) beginPolicy(stored []trigger.Subscription, items []item) {
	p := &t.policy
	p.stored = stored
	p.acted = make(map[string]bool)
	p.listed = make(map[string]bool)
	for _, it := range items {
		p.listed[it.name] = true
	}
	if t.file.policy == "" {
		t.findLeftovers(stored)
		return
	}
	var owned []*trigger.Subscription
	for i := range stored {
		s := &stored[i]
		if t.isRelisted(s) {
			p.relisted = append(p.relisted, s)
		}
		if s.Policy == t.file.policy {
			owned = append(owned, s)
		}
	}
	for _, s := range owned {
		switch {
		case p.listed[s.Name()]:
			t.keepsEnabled = t.keepsEnabled || !s.Disabled || t.isRelisted(s)
		case !isRetired(s) || t.Prune:
			p.dropped = append(p.dropped, s)
			t.refs.Planned = append(t.refs.Planned, *t.disabled(s))
		}
	}
	for _, s := range p.dropped {
		if !s.Disabled && s.DroppingSince.IsZero() {
			t.dropsEnabled++
		}
		t.steps = append(t.steps, step{write: func(ctx context.Context) error { return t.pauseDropped(ctx, s) }})
	}
	p.pause = t.pauseToInherit(owned)
}

// isRetired reports whether a trigger is disabled, and no apply has left that unfinished.
func isRetired(s *trigger.Subscription) bool { return s.Disabled && s.DroppingSince.IsZero() }

func (t *tenantPlan) isRelisted(s *trigger.Subscription) bool {
	return t.file.policy != "" && t.policy.listed[s.Name()] && !s.DroppingSince.IsZero()
}

// drops reports whether the file disables or deletes the resource with an id.
func (p *policyPlan) drops(id string) bool {
	return slices.ContainsFunc(p.dropped, func(s *trigger.Subscription) bool { return s.ID == id })
}

// findLeftovers finds the triggers that a file without a policy may have dropped. They may as well be another file's.
func (t *tenantPlan) findLeftovers(stored []trigger.Subscription) {
	if t.Unmanaged {
		return
	}
	for i := range stored {
		s := &stored[i]
		ofPlainFile := s.ManagedByFile && s.Policy == ""
		isRule := !s.Disabled && !s.Feed // an application provisions its feed with a file of its own
		if ofPlainFile && isRule && !t.policy.listed[s.Name()] {
			t.leftovers = append(t.leftovers, Leftover{Tenant: t.spec.ID, Name: s.Name()})
		}
	}
}

// pauseToInherit keeps a rename from ending a pause. A dropped trigger's own pause comes first, because resuming the
// policy must not end it.
func (t *tenantPlan) pauseToInherit(owned []*trigger.Subscription) inheritedPause {
	for _, s := range t.policy.dropped {
		if !isRetired(s) && s.Paused && !pausedby.Yields(s.PausedBy) {
			cause := "the dropped trigger " + s.Name() + " was paused"
			return inheritedPause{by: t.editor(), why: cause, cause: cause + " " + showPause(s)}
		}
	}
	if running := slices.DeleteFunc(slices.Clone(owned), isRetired); len(running) > 0 {
		owned = running
	}
	for _, s := range owned {
		if pausedby.IsPolicy(s.PausedBy) {
			return inheritedPause{by: s.PausedBy, why: s.PausedWhy, cause: "the policy " + s.Policy + " is paused " + showPause(s)}
		}
	}
	return inheritedPause{}
}

// checkPolicy rejects a file that looks like a second one with the same policy.
func (pl *plan) checkPolicy() {
	switch {
	case pl.Prune && pl.file.policy == "":
		pl.errorf("policy", "is required with --prune: only a policy's file owns its triggers")
	case pl.Adopt && pl.file.policy == "":
		pl.errorf("policy", "is required with --adopt: only a policy's file owns its triggers")
	case !pl.Prune && !pl.keepsEnabled && pl.dropsEnabled > 1:
		pl.errorf("policy", "the file keeps none of the %s of the policy %s. If it is another file, give it another policy. To replace them all, apply it with --prune",
			wording.Plural(pl.dropsEnabled, "enabled trigger"), pl.file.policy)
	}
}
