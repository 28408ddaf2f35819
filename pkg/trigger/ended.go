package trigger

import (
	"reflect"
	"slices"
	"time"
)

// formerConditionsKept is how many replaced conditions a subscription remembers, the latest.
const formerConditionsKept = 3

// Ended records the edits that have ended queued rows, once a later edit has reverted them (W6, conditions). An edit
// writes those rows itself, but may crash, or miss a row that is being claimed or matched. Versions before 0.11.0
// neither set nor keep the record.
type Ended struct {
	// Disabled is set when a disabled subscription is enabled.
	Disabled Cutoff `json:"disabled,omitempty,omitzero"`
	// Conditions has replaced conditions, which the rows that were queued before them must match too.
	Conditions []FormerConditions `json:"conditions,omitempty"`
	// ConditionsRevision is the revision with which an edit has saved the present conditions.
	ConditionsRevision int64 `json:"conditions_revision,omitempty"`
}

// Cutoff selects the rows that were matched by a revision below Revision, and last queued before At.
type Cutoff struct {
	Revision int64     `json:"revision"`
	At       time.Time `json:"at,omitempty,omitzero"`
}

// FormerConditions are conditions that were saved with the revision Cutoff.Revision, and replaced at Cutoff.At.
type FormerConditions struct {
	Cutoff Cutoff      `json:"cutoff"`
	On     EventFilter `json:"on,omitempty,omitzero"`
	If     Conditions  `json:"if,omitempty,omitzero"`
	When   string      `json:"when,omitempty"`
}

// Covers reports whether the cutoff selects the row. A decision or a run queues a row again.
func (c Cutoff) Covers(e *Effect) bool {
	if c.At.IsZero() || e.SubscriptionRevision >= c.Revision {
		return false
	}
	if n := len(e.History); n > 0 && !e.History[n-1].At.Before(c.At) {
		return false
	}
	run := e.LatestRun()
	if n := len(run.Steps); n > 0 && !run.Steps[n-1].At.Before(c.At) {
		return false
	}
	return run.StartedAt.IsZero()
}

// wasDisabledFor reports whether the subscription was disabled and enabled again while the row was queued. The seq
// excludes a later event that a tail has matched with an outdated revision.
func (s *Subscription) wasDisabledFor(e *Effect) bool {
	return e.EventSeq <= s.ActiveFromSeq && s.Ended.Disabled.Covers(e)
}

// SameConditions reports whether two specs have the same `on`, `if` and `when`.
func SameConditions(a, b *SubscriptionSpec) bool {
	return a.When == b.When && reflect.DeepEqual(a.On, b.On) && reflect.DeepEqual(a.If, b.If)
}

// recordEnded updates Ended for an edit. Edited adds the time.
func (s *Subscription) recordEnded(was *Subscription) {
	if was.Revision == 0 {
		return
	}
	// A policy that drops a trigger hands its rows over, and takes them back if it lists the trigger again.
	handedOver := was.dropped() || !was.DroppingSince.IsZero()
	if was.Disabled && !s.Disabled && !handedOver {
		s.Ended.Disabled = Cutoff{Revision: was.Revision + 1}
	}
	if SameConditions(&was.SubscriptionSpec, &s.SubscriptionSpec) {
		return
	}
	if from := was.Ended.ConditionsRevision; from > 0 {
		former := FormerConditions{Cutoff: Cutoff{Revision: from}, On: was.On, If: was.If, When: was.When}
		all := append(slices.Clone(was.Ended.Conditions), former)
		s.Ended.Conditions = all[max(0, len(all)-formerConditionsKept):]
	}
	s.Ended.ConditionsRevision = was.Revision + 1
}

// stamp sets the time of the cutoffs that recordEnded has added.
func (d *Ended) stamp(now time.Time) {
	if d.Disabled.Revision > 0 && d.Disabled.At.IsZero() {
		d.Disabled.At = now
	}
	if n := len(d.Conditions); n > 0 && d.Conditions[n-1].Cutoff.At.IsZero() {
		d.Conditions[n-1].Cutoff.At = now
	}
}

// dropped reports whether the latest edit is that of a policy whose file no longer lists the subscription.
func (s *Subscription) dropped() bool { return !s.DroppedAt.IsZero() && s.DroppedAt.Equal(s.ChangedAt) }
