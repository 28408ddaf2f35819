package match

import "github.com/triggerd/triggerd/pkg/trigger"

// acceptsUndo lets the change by an undo start nothing but the timer of a `do` (A5, undo).
func (m *Matcher) acceptsUndo(e *trigger.Event) bool {
	return !e.IsUndo() || (m.sub.Timed() && m.sub.Do != nil)
}

// describeUndo adds that rule, if it applies.
func (m *Matcher) describeUndo(v *Verdict, e *trigger.Event) {
	if !m.acceptsUndo(e) {
		v.add("undo", false, "an ordinary change", "a change by an undo", "an undo made the change")
	}
}
