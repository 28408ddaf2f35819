package web

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/cron"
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
func scheduleWords(schedule, zone string) phrase {
	text := strings.Join(strings.Fields(cron.Canonical(schedule)), " ")
	in := phrase{" UTC"}
	if zone != "" && zone != "UTC" {
		in = phrase{" in " + zoneName(zone)}
	}
	if days := monthDayWords(text); days != nil {
		return append(days, in)
	}
	if m := everyMinutes.FindStringSubmatch(text); m != nil {
		if minutes := unevenSteps(m[1], 60); minutes != nil {
			return phrase{"Every ", strong("hour"), " at minutes " + strings.Join(minutes, ", "), in}
		}
		return phrase{"Every ", strong(m[1] + " minutes")}
	}
	if m := hourly.FindStringSubmatch(text); m != nil {
		if hours := unevenSteps(m[2], 24); hours != nil {
			return scheduleWords(m[1]+" "+strings.Join(hours, ",")+" * * *", zone)
		}
		every := "hour"
		if m[2] != "" && m[2] != "1" {
			every = m[2] + " hours"
		}
		return phrase{"Every ", strong(every), " at minute " + m[1], in}
	}
	if m := monthly.FindStringSubmatch(text); m != nil {
		return phrase{"On ", strong("day " + m[3]), " of each month at ", strong(timeOfDay(m[2], m[1])), in}
	}
	if m := atTimes.FindStringSubmatch(text); m != nil {
		if days := dayWords(m[3]); days != "" {
			var times []phrase
			for hour := range strings.SplitSeq(m[2], ",") {
				times = append(times, phrase{strong(timeOfDay(hour, m[1]))})
			}
			return phrase{"Every " + days + " at ", join(times, "and"), in}
		}
	}
	return phrase{"On the cron schedule ", code(schedule), in}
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

func timeOfDay(hour, minute string) string {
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
	var list []phrase
	for part := range strings.SplitSeq(field, ",") {
		from, to, isRange := strings.Cut(part, "-")
		day, last := weekday(from), weekday(cmp.Or(to, from))
		if day == "" || last == "" {
			return ""
		}
		if isRange {
			day += " to " + last
		}
		list = append(list, phrase{day})
	}
	return join(list, "and").text()
}

func weekday(text string) string {
	if day := cron.Weekday(text); day >= 0 {
		return weekdays[day%len(weekdays)]
	}
	return ""
}

// otherTimes stands for a schedule that the menus of days and times can't say.
const otherTimes = "other"

// dayMenu has the days that one can choose. The values are weekdays of a schedule.
var dayMenu = func() []option {
	menu := []option{{"*", "day"}, {"1-5", "weekday"}}
	for i := range weekdays {
		day := (i + 1) % len(weekdays)
		menu = append(menu, option{strconv.Itoa(day), weekdays[day]})
	}
	return append(menu, option{"hour", "hour"}, option{otherTimes, "other time"})
}()

// timesOf returns the choices that stand for a schedule.
func timesOf(schedule string) (days, at string) {
	if m := atTimes.FindStringSubmatch(schedule); m != nil && !strings.Contains(m[2], ",") &&
		slices.ContainsFunc(dayMenu, func(o option) bool { return o.Value == m[3] }) {
		return m[3], timeOfDay(m[2], m[1])
	}
	if m := hourly.FindStringSubmatch(schedule); m != nil && m[2] == "" {
		return "hour", timeOfDay("0", m[1])
	}
	return otherTimes, ""
}

// scheduleOf is the reverse of timesOf.
func scheduleOf(days, at string) (schedule string, ok bool) {
	t, err := parseTimeOfDay(at)
	if err != nil || !slices.ContainsFunc(dayMenu, func(o option) bool { return o.Value == days }) {
		return "", false
	}
	if days == "hour" {
		return fmt.Sprintf("%d * * * *", t.Minute()), true
	}
	return fmt.Sprintf("%d %d * * %s", t.Minute(), t.Hour(), days), true
}

// parseTimeOfDay reads 09:30, 9.30, 9, 9am and 9:30 PM.
func parseTimeOfDay(text string) (t time.Time, err error) {
	text = strings.NewReplacer("a.m.", "am", "p.m.", "pm", ".", ":").Replace(strings.ToLower(strings.Join(strings.Fields(text), "")))
	for _, layout := range []string{"15:04", "15", "3:04pm", "3pm"} {
		if t, err = time.Parse(layout, text); err == nil {
			break
		}
	}
	return t, err
}
