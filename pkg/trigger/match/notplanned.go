package match

import "github.com/triggerd/triggerd/pkg/trigger"

// acceptsNotPlanned rejects the move of an abandoned issue to the column for closed issues, if the subscription names
// that column. The subscription is for completed work, such as a deployment.
func (m *Matcher) acceptsNotPlanned(e *trigger.Event) bool {
	return !e.NotPlanned || !m.namesColumn(e.ToColumn)
}

func (m *Matcher) describeNotPlanned(v *Verdict, e *trigger.Event) {
	if !m.acceptsNotPlanned(e) {
		v.add("on.to", false, "completed work", "work that was closed as not planned, or without a merge", "it was closed as not planned")
	}
}
