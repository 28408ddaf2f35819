package match

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Args returns a subscription's args for an event.
func Args(s *trigger.Subscription, e *trigger.Event) (map[string]string, error) {
	return Stored(s).Args(e)
}

// EvaluateWhen evaluates a matcher's `when` for an event of any kind, and returns the error.
func EvaluateWhen(m *Matcher, e *trigger.Event, files *tracker.PullFiles) error {
	f := NewFacts(e)
	f.after.files = files
	_, err := m.when.holds(f, &f.after)
	return err
}
