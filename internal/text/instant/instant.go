// Package instant parses past dates and times, in each form that triggerd prints.
package instant

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// clock matches a time of day and its zone.
	clock   = lazyregexp.MustCompile(`(?:^|[ T])(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[A-Z]{3,5}|[+-]\d\d(?::?\d\d)?)?(?: on | |$)`)
	fillers = strings.NewReplacer(",", " ", "Sept ", "Sep ")
	// partialDates lack the year, or more.
	partialDates = []string{"", "Mon", "2 Jan", "Mon 2 Jan", "January 2", "Monday 2 January"}
)

// Parse returns the first and the last moment of a date. For a time, they are the same. Without a zone, the text is in
// UTC. The abbreviation of any other zone must be one of now's location. Without a year or a date, the text means its
// latest occurrence up to now.
func Parse(text string, now time.Time) (first, last time.Time, ok bool) {
	if at, err := time.Parse("02/01/2006, 15:04:05", text); err == nil { // a tooltip of the web UI
		return at, at, true
	}
	found := clock.FindStringSubmatch(text)
	if found == nil {
		day, isDate := parseDate(text, now.UTC())
		return day, day.Add(duration.Day - time.Nanosecond), isDate && strings.Trim(text, ", ") != ""
	}
	at, isTime := parseAny(found[1], time.UTC, "15:04", time.TimeOnly)
	zone := parseZone(found[2], now)
	if !isTime || zone == nil {
		return first, last, false
	}
	sinceMidnight := at.Sub(midnight(at))
	day, ok := parseDate(strings.Replace(text, found[0], " ", 1), now.Add(-sinceMidnight).In(zone))
	return day.Add(sinceMidnight), day.Add(sinceMidnight), ok
}

// parseDate returns the beginning of a day in the zone of latest. A partial date is not after latest.
func parseDate(text string, latest time.Time) (time.Time, bool) {
	text = strings.Join(strings.Fields(fillers.Replace(text+" ")), " ")
	if day, ok := parseAny(text, latest.Location(), time.DateOnly, "Mon 2006-01-02", "2 Jan 2006", "2 January 2006"); ok {
		return day, true
	}
	for back := range 366 {
		day := midnight(latest).AddDate(0, 0, -back)
		if slices.ContainsFunc(partialDates, func(layout string) bool { return strings.EqualFold(day.Format(layout), text) }) {
			return day, true
		}
	}
	return time.Time{}, false
}

// parseZone returns a zone with a fixed offset, or nil.
func parseZone(text string, now time.Time) *time.Location {
	if slices.Contains([]string{"", "Z", "UTC", "GMT"}, text) {
		return time.UTC
	}
	if at, ok := parseAny(text, time.UTC, "-07:00", "-0700", "-07"); ok {
		return at.Location()
	}
	for months := range 12 { // in winter and in summer
		if name, offset := now.AddDate(0, -months, 0).Zone(); name == text {
			return time.FixedZone(name, offset)
		}
	}
	return nil
}

func parseAny(text string, zone *time.Location, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if at, err := time.ParseInLocation(layout, text, zone); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

func midnight(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
}
