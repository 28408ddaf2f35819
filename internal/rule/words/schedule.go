package words

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Forms of schedules that people can read.
var (
	atTimes      = lazyregexp.MustCompile(`^(\d+) (\d+(?:,\d+)*) \* \* (\S+)$`)
	monthly      = lazyregexp.MustCompile(`^(\d+) (\d+) (\d+) \* \*$`)
	hourly       = lazyregexp.MustCompile(`^(\d+) \*(?:/(\d+))? \* \* \*$`)
	everyMinutes = lazyregexp.MustCompile(`^\*/(\d+) \* \* \* \*$`)
)

// scheduleWords says when a schedule is due: "Every weekday at 07:00 in Berlin".
func scheduleWords(schedule, zone string) Phrase {
	text := strings.Join(strings.Fields(cron.Canonical(schedule)), " ")
	in := plain(" UTC")
	zoned := zone != "" && zone != "UTC"
	if zoned {
		in = plain(" in " + zoneName(zone))
	}
	if days := monthDayWords(text); days != nil {
		return append(days, in...)
	}
	if m := everyMinutes.FindStringSubmatch(text); m != nil {
		if minutes := unevenSteps(m[1], 60); minutes != nil {
			return say("Every {} at minutes {}{}", strong("hour"), plain(strings.Join(minutes, ", ")), in)
		}
		if !zoned {
			in = nil
		}
		return say("Every {}{}", strong(m[1]+" minutes"), in)
	}
	if m := hourly.FindStringSubmatch(text); m != nil {
		if hours := unevenSteps(m[2], 24); hours != nil {
			return scheduleWords(m[1]+" "+strings.Join(hours, ",")+" * * *", zone)
		}
		every := "hour"
		if m[2] != "" && m[2] != "1" {
			every = m[2] + " hours"
		}
		return say("Every {} at minute {}{}", strong(every), plain(m[1]), in)
	}
	if m := monthly.FindStringSubmatch(text); m != nil {
		return say("On {} of each month at {}{}", strong("day "+m[3]), strong(TimeOfDay(m[2], m[1])), in)
	}
	if m := atTimes.FindStringSubmatch(text); m != nil {
		if days := dayWords(m[3]); days != "" {
			var times []Phrase
			for hour := range strings.SplitSeq(m[2], ",") {
				times = append(times, strong(TimeOfDay(hour, m[1])))
			}
			return say("Every {} at {}{}", plain(days), join(times, "and"), in)
		}
	}
	return say("On the cron schedule {}{}", code(schedule), in)
}

// unevenSteps returns the values of */step if the step does not divide the field's range, so
// that they are not equally far apart. Otherwise it returns nil.
func unevenSteps(step string, size int) (values []string) {
	n, _ := strconv.Atoi(step)
	for v := 0; n > 0 && size%n != 0 && v < size; v += n {
		values = append(values, strconv.Itoa(v))
	}
	return values
}

// TimeOfDay formats the hour and the minute of a schedule: "07:05".
func TimeOfDay(hour, minute string) string {
	h, _ := strconv.Atoi(hour)
	m, _ := strconv.Atoi(minute)
	return fmt.Sprintf("%02d:%02d", h, m)
}

// zoneName returns the place in the name of a time zone: "New York".
func zoneName(zone string) string {
	return strings.ReplaceAll(zone[strings.LastIndex(zone, "/")+1:], "_", " ")
}

var weekdays = []string{"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"}

// dayWords says what the weekdays of a schedule are; "" if it can't.
func dayWords(field string) string {
	switch field {
	case "*":
		return "day"
	case "1-5", "mon-fri":
		return "weekday"
	}
	var list []Phrase
	for part := range strings.SplitSeq(field, ",") {
		from, to, isRange := strings.Cut(part, "-")
		day, last := weekday(from), weekday(cmp.Or(to, from))
		if day == "" || last == "" {
			return ""
		}
		if isRange {
			day += " to " + last
		}
		list = append(list, plain(day))
	}
	return join(list, "and").String()
}

func weekday(text string) string {
	if day := cron.Weekday(text); day >= 0 {
		return weekdays[day%len(weekdays)]
	}
	return ""
}
