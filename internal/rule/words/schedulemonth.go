package words

import (
	"strings"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var eachMonth = lazyregexp.MustCompile(`^(\d+) (\d+) (\S+) \* (\S+)$`)

var weekWords = [...]string{cron.LastWeek: "last", 1: "first", "second", "third", "fourth", "fifth"}

// monthDayWords says when a schedule with # or L is due: "On the first Monday of each month at 09:00". It
// returns nil for other schedules.
func monthDayWords(schedule string) Phrase {
	m := eachMonth.FindStringSubmatch(schedule)
	var days []Phrase
	switch {
	case m == nil:
		return nil
	case strings.EqualFold(m[3], "L") && m[4] == "*":
		days = []Phrase{strong("last day")}
	case m[3] == "*":
		for entry := range strings.SplitSeq(m[4], ",") {
			day, week, ok := cron.NthWeekday(entry)
			if !ok {
				return nil
			}
			days = append(days, strong(weekWords[week]+" "+day.String()))
		}
	default:
		return nil
	}
	return say("On the {} of each month at {}", join(days, "and"), strong(TimeOfDay(m[2], m[1])))
}
