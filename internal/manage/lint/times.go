package lint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// winterZones have no daylight saving time, unlike most places that people mean by them.
var winterZones = map[string]string{"EST": "America/New_York", "MST": "America/Denver"}

// warnOfTimes warns of durations, schedules and zones that probably mean something else.
func warnOfTimes(w *warnings, s *trigger.Subscription) {
	number, inMinutes := strings.CutSuffix(s.Idle, "m")
	if n, err := strconv.Atoi(number); inMinutes && err == nil && n <= 12 && !s.IdleInWords {
		w.add("idle", "%s is in minutes. If you mean months, write %dd", s.Idle, 30*n)
		w.offer(fmt.Sprintf("Wait %d days", 30*n), func(s *trigger.SubscriptionSpec) { s.Idle = fmt.Sprintf("%dd", 30*n) })
	}
	if place := winterZones[strings.ToUpper(s.On.Zone)]; place != "" {
		w.add("on.zone", "%s has no daylight saving time. For a place that has, name it, such as %s", s.On.Zone, place)
		w.offer("Use "+place, func(s *trigger.SubscriptionSpec) { s.On.Zone = place })
	}
	if rest, everyMinute := strings.CutPrefix(s.On.Schedule, "* "); everyMinute {
		hours, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
		if hours != "*" && !strings.Contains(hours, "-") {
			w.addFor(s, "on.schedule", "fires every minute of those hours", "fires every minute of those hours, because its first field is *. To fire once, write 0 %s", rest)
			w.offer("Fire once in those hours", func(s *trigger.SubscriptionSpec) { s.On.Schedule = "0 " + rest })
		}
	}
}

// warnOfRecurringLinks warns of a schedule that seems to rely on a link to keep one card open, as custom events can.
func warnOfRecurringLinks(w *warnings, s *trigger.Subscription) {
	if s.Type() != ruletype.Schedule || s.Do == nil || s.Do.Create == nil {
		return
	}
	if slices.ContainsFunc(s.Do.Create.Links, func(link string) bool { return !match.HasExpression(link) && !tracker.IsWebURL(link) }) {
		w.add("do.create.links", "a schedule creates its card even while an earlier one with this link is open. "+
			"To wait for that card, create the next one with a trigger on its move to a terminal column")
	}
}
