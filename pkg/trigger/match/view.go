package match

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Seen returns the event as the subscription sees it. The event of an edit may contain several
// kinds of changes, and may be activity: the result has the first kind that fires the subscription, or else one that the
// subscription names. The result for a comment has the card as it was when the comment was written.
func (m *Matcher) Seen(f *Facts) *Facts {
	f.commanded = m.sub.On.Command
	single := f.e.Action == nil && len(f.e.Contains) == 0
	asStored := single && f.e.Earlier == nil && !m.onActivity
	initial := m.addedAtCreation(f.e)
	if (asStored && len(initial) == 0) || len(m.Kinds) == 0 {
		return f
	}
	changes := append([]tracker.BoardEvent{f.e.BoardEvent}, f.e.Also()...)
	if len(initial) > 0 {
		changes[0].Added = initial
	}
	if m.onActivity && postponesIdle(f.e) && f.e.Before != nil {
		changes = append(changes, asActivity(f.e.BoardEvent))
	}
	seen := f
	for _, change := range changes {
		if !slices.Contains(m.Kinds, change.Kind) {
			continue
		}
		e := *f.e
		e.BoardEvent = change
		seen = NewFacts(&e)
		seen.commanded = f.commanded
		if e.Earlier != nil && m.onEvent && !m.lostOneShot(&e) {
			seen.before.s = e.Earlier
			seen.after.s = e.Earlier
		}
		if fires, err := m.fires(seen); fires || err != nil {
			break
		}
	}
	return seen
}

// addedAtCreation returns the labels and the assignees of a new card, each if the subscription names their kind.
func (m *Matcher) addedAtCreation(e *trigger.Event) (added []string) {
	if e.Kind != tracker.KindCreated || e.After == nil {
		return nil
	}
	if slices.Contains(m.Kinds, tracker.KindLabeled) {
		added = append(added, e.After.Labels...)
	}
	if slices.Contains(m.Kinds, tracker.KindAssigned) {
		added = append(added, e.After.Assignees...)
	}
	return added
}

// postponesIdle reports whether the event is activity on its card.
func postponesIdle(e *trigger.Event) bool {
	return e.Source == trigger.SourceBoard && e.After != nil && e.IsActivity()
}

// asActivity returns a change as an event of the kind card.activity, which approves no text (W15, outsiders).
func asActivity(change tracker.BoardEvent) tracker.BoardEvent {
	change.Kind = tracker.KindActivity
	change.MirrorsDecision = false
	return change
}

// heldBeforeActivity reports whether `if` held before an event of the kind card.activity. It is true of other events.
func (m *Matcher) heldBeforeActivity(f *Facts) bool {
	return f.e.Kind != tracker.KindActivity || m.holds(&f.before)
}

// lostOneShot reports whether a one-shot label was removed after the event's comment was written. Nothing could
// consume that label, so it does not count (W7, one-shot labels).
func (m *Matcher) lostOneShot(e *trigger.Event) bool {
	return slices.ContainsFunc(m.sub.Consume, func(label string) bool { return e.Earlier.HasLabel(label) && !e.After.HasLabel(label) })
}
