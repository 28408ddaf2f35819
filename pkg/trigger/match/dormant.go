package match

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hidesDormant reports whether the card is dormant, and the subscription is no sweep that locks (T11, sweeps).
func (m *Matcher) hidesDormant(s *tracker.Snapshot) bool {
	return s != nil && s.Dormant && !m.sub.SeesDormant()
}

// acceptsDormant rejects the events that leave a card dormant. The event that wakes the card is an ordinary change:
// the card's old labels and column are not new with it.
func (m *Matcher) acceptsDormant(e *trigger.Event) bool { return !m.hidesDormant(e.After) }

// holdsAwake gives a dormant card no timer. The timer starts with the event that wakes the card.
func (m *Matcher) holdsAwake(s *tracker.Snapshot) bool { return !s.Dormant || !m.sub.Timed() }

// describeDormant adds that rule, if it applies.
func (m *Matcher) describeDormant(v *Verdict, e *trigger.Event) {
	if !m.acceptsDormant(e) {
		v.add("import_closed", false, "a card that all triggers see", "one that was imported closed, and that no person has changed since",
			"it was imported closed, so only sweeps that lock see it")
	}
}
