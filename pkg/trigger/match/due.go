package match

import (
	"time"

	"github.com/triggerd/triggerd/internal/cron"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkDue checks the due dates of a subscription's actions, and the zone in which they count.
func (f *faults) checkDue(s *trigger.Subscription) {
	for path, a := range s.Actions() {
		if _, err := duedate.Resolve(a.Due, time.Time{}); err != nil && !HasExpression(a.Due) {
			f.add(path+".due", "%s", err)
		}
	}
	if !s.SetsDue() || s.On.Zone == "" || s.Type().Scheduled() { // checkSchedule checks the zone
		return
	}
	if _, err := cron.Zone(s.On.Zone); err != nil {
		f.add("on.zone", "%s", err)
	}
}

// launchesByDue reports whether a due date decides about a bot's launch. A request form lets outsiders choose
// that date, as they choose a label.
func (m *Matcher) launchesByDue() bool { return m.sub.Do == nil && m.sub.DueField() == "when" }
