package cron

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The positions of the two day fields in a schedule.
const (
	dayField     = 2
	weekdayField = 4
)

// LastWeek is the result of NthWeekday for the last such weekday of a month.
const LastWeek = 0

// monthDays are the days that a schedule names by their place in the month. The parser does not know them.
type monthDays struct {
	// last is L as the day of the month.
	last bool
	// weeks has a set for each weekday, with the values 1 to 5 and LastWeek.
	weeks [7]uint64
}

var nthWeekday = lazyregexp.MustCompile(`^(\w+?)(?:#([1-5])|#?[Ll])$`)

// NthWeekday reads mon#1, the first Monday of a month, and friL or fri#L, its last Friday.
func NthWeekday(text string) (day time.Weekday, week int, ok bool) {
	m := nthWeekday.FindStringSubmatch(text)
	if m == nil || Weekday(m[1]) < 0 {
		return 0, 0, false
	}
	week = LastWeek
	if m[2] != "" {
		week, _ = strconv.Atoi(m[2]) // nthWeekday has checked it
	}
	return time.Weekday(Weekday(m[1]) % 7), week, true
}

// take records an entry of a field's list if it is one of the month days, and reports whether it is.
func (m *monthDays) take(field int, entry string) bool {
	if field == dayField && strings.EqualFold(entry, "L") {
		m.last = true
		return true
	}
	if field != weekdayField {
		return false
	}
	day, week, ok := NthWeekday(entry)
	if ok {
		m.weeks[day] |= 1 << week
	}
	return ok
}

// cut takes the month days out of a field's list, and returns the other entries.
func (m *monthDays) cut(field int, list string) []string {
	return slices.DeleteFunc(strings.Split(list, ","), func(entry string) bool { return m.take(field, entry) })
}

func (m *monthDays) namesDate(day time.Time) bool {
	return m.last && day.AddDate(0, 0, 1).Day() == 1
}

func (m *monthDays) namesWeekday(day time.Time) bool {
	weeks := m.weeks[day.Weekday()]
	if has(weeks, LastWeek) && day.AddDate(0, 0, 7).Month() != day.Month() {
		return true
	}
	return has(weeks, (day.Day()+6)/7)
}

// DaysWarning explains a schedule that sets both the day of the month and the weekday; "" for any other.
func DaysWarning(text string) string {
	parts := strings.Fields(text)
	if len(parts) != len(fields) || parts[dayField] == "*" || parts[weekdayField] == "*" {
		return ""
	}
	result := "on every day that matches either of them"
	if needsBothDays(parts) {
		result = "only on days that match both"
	}
	return "sets both the day of the month and the weekday, so it fires " + result +
		". For the first Monday of each month, write * as the day of the month and mon#1 as the weekday"
}

// needsBothDays reports whether a day has to match both day fields, as crontab decides it.
func needsBothDays(parts []string) bool {
	return strings.HasPrefix(parts[dayField], "*") || strings.HasPrefix(parts[weekdayField], "*")
}
