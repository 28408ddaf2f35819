package web

import (
	"strings"

	"github.com/triggerd/triggerd/internal/cron"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var eachMonth = lazyregexp.MustCompile(`^(\d+) (\d+) (\S+) \* (\S+)$`)

var weekWords = [...]string{cron.LastWeek: "last", 1: "first", "second", "third", "fourth", "fifth"}

// monthDayWords says when a schedule with # or L is due: "On the first Monday of each month at 09:00". It
// returns nil for other schedules.
func monthDayWords(schedule string) phrase {
	m := eachMonth.FindStringSubmatch(schedule)
	var days []phrase
	switch {
	case m == nil:
		return nil
	case strings.EqualFold(m[3], "L") && m[4] == "*":
		days = []phrase{{strong("last day")}}
	case m[3] == "*":
		for entry := range strings.SplitSeq(m[4], ",") {
			day, week, ok := cron.NthWeekday(entry)
			if !ok {
				return nil
			}
			days = append(days, phrase{strong(weekWords[week] + " " + day.String())})
		}
	default:
		return nil
	}
	return phrase{"On the ", join(days, "and"), " of each month at ", strong(timeOfDay(m[2], m[1]))}
}
