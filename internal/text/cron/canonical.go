package cron

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

var macros = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// Canonical returns a schedule in the form that is stored, which every released version can
// parse: without macros, tabs, the weekday 7, and ranges of weekdays that include the end of the
// week. A schedule that has none of these is returned as it is, and so is an invalid one.
func Canonical(text string) string {
	if macro, ok := macros[strings.ToLower(strings.TrimSpace(text))]; ok {
		return macro
	}
	parts := strings.Fields(text)
	if len(parts) != len(fields) {
		return text
	}
	days := strings.Split(parts[4], ",")
	for i := range days {
		days[i] = canonicalWeekdays(days[i])
	}
	list := strings.Join(days, ",")
	if list == parts[4] && !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	parts[4] = list
	return strings.Join(parts, " ")
}

var weekdayRange = regexp.MustCompile(`^(\w+)(?:-(\w+)(?:/([1-6]))?)?$`)

// canonicalWeekdays rewrites one entry of a list of weekdays: "fri-sun" becomes "5,6,0".
func canonicalWeekdays(part string) string {
	m := weekdayRange.FindStringSubmatch(part)
	if m == nil {
		return part
	}
	from, to := Weekday(m[1]), Weekday(cmp.Or(m[2], m[1]))
	if from < 0 || to < 0 || from <= to && to < 7 && max(len(m[1]), len(m[2])) <= len("sun") {
		return part
	}
	if to < from {
		to += 7
	}
	step, _ := strconv.Atoi(cmp.Or(m[3], "1")) // weekdayRange has checked it
	var days []string
	for day := from; day <= to; day += step {
		if text := strconv.Itoa(day % 7); !slices.Contains(days, text) {
			days = append(days, text)
		}
	}
	return strings.Join(days, ",")
}

// Weekday returns the number of a weekday, which is given as 0 to 7, "mon" or "Monday"; -1 if
// the text is none. Sunday is 0, unless it is given as 7.
func Weekday(text string) int {
	for day := range 8 {
		name := time.Weekday(day % 7).String()
		if text == strconv.Itoa(day) || strings.EqualFold(text, name) || strings.EqualFold(text, name[:3]) {
			return day
		}
	}
	return -1
}
