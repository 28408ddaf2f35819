package match

import "github.com/triggerd/triggerd/pkg/trigger"

// acceptsMinor keeps minor activity, and the changes that actions make in response, from launching a bot (W17, waits).
func (m *Matcher) acceptsMinor(e *trigger.Event) bool {
	return m.sub.Do != nil || e.Source != trigger.SourceBoard || !e.IsMinor()
}

// describeMinor adds that rule, if it applies.
func (m *Matcher) describeMinor(v *Verdict, e *trigger.Event) {
	if !m.acceptsMinor(e) {
		v.add("activity", false, "a change or a comment", "minor activity, or an action in response to it", "minor activity launches no bot")
	}
}
