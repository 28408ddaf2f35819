package match

import (
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkDue checks the due dates of a subscription's actions, and the zone in which they count.
func (f *faults) checkDue(s *trigger.Subscription) {
	for path, a := range s.Actions() {
		for field, text := range a.Texts() {
			if !strings.HasSuffix(field, "due") || HasExpression(*text) {
				continue
			}
			if _, err := duedate.Resolve(*text, time.Time{}); err != nil {
				f.add(path+"."+field, "%s", err)
			}
		}
	}
	if s.On.Zone == "" || !s.UsesZone() || s.Type().Scheduled() { // checkSchedule checks the zone
		return
	}
	if _, err := cron.Zone(s.On.Zone); err != nil {
		f.add("on.zone", "%s", err)
	}
}
