package lint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// winterZones have no daylight saving time, unlike most places that people mean by them.
var winterZones = map[string]string{"EST": "America/New_York", "MST": "America/Denver"}

// calendarMethods are the methods of a time whose result depends on the zone.
var calendarMethods = []string{"getFullYear", "getMonth", "getDate", "getDayOfMonth", "getDayOfWeek", "getDayOfYear", "getHours"}

// warnOfTimes warns of durations, schedules and zones that probably mean something else.
func warnOfTimes(w *warnings, s *trigger.Subscription) {
	number, inMinutes := strings.CutSuffix(s.Idle, "m")
	if n, err := strconv.Atoi(number); inMinutes && err == nil && n <= 12 {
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
	warnOfUTC(w, s)
}

// warnOfUTC warns of dates in UTC in a trigger that has another zone.
func warnOfUTC(w *warnings, s *trigger.Subscription) {
	if s.On.Zone == "" || strings.HasSuffix(strings.ToUpper(s.On.Zone), "UTC") {
		return
	}
	for field, source := range s.Expressions() {
		tokens := exprtext.Scan(source)
		if slices.ContainsFunc(tokens.Calls("date"), lacksZone) {
			w.addFor(s, field, "has a date in UTC, which can be another day than in "+s.On.Zone,
				"date uses UTC, and not on.zone, so it can give another day. Add the zone, as in %s", exprtext.Today(s.On.Zone))
			w.offer("Use the date in "+s.On.Zone, setExpression(source, withZone(source, s.On.Zone)))
		}
		for _, use := range tokens.Reads().Uses {
			if slices.Contains(calendarMethods, use.Call) && len(use.Arguments) == 0 {
				w.addFor(s, field, "has a time in UTC, and not in "+s.On.Zone, "%s uses UTC, and not on.zone. Add the zone: %s.%[1]s(%[3]q)", use.Call, use.Path, s.On.Zone)
			}
		}
	}
}

// lacksZone reports whether a call of date with these arguments needs a zone. One that counts days from midnight in
// UTC, as a postponed date does, is right only in UTC.
func lacksZone(args []exprtext.Tokens) bool {
	return len(args) == 2 && !strings.Contains(args[0].String(), "T00:00:00Z")
}

// withZone returns an expression in which no call of date lacks a zone.
func withZone(source, zone string) string {
	e := exprsource.Of(source)
	for i := range e.Tokens {
		end := e.Closing(i + 1)
		if !e.Is(i, "date") || end <= 0 {
			continue
		}
		var args []exprtext.Tokens
		for _, arg := range e.Slice(i+2, end).Split(",") {
			args = append(args, arg.Tokens)
		}
		if lacksZone(args) {
			return withZone(e.Replace(end, ", "+exprsource.Quote(zone)+")"), zone)
		}
	}
	return source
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
