// Package duedate parses due dates. A due date is a day of the calendar without a time or a zone, such as
// 2027-03-31. Such dates sort as strings.
package duedate

import (
	"errors"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
)

// None is the word that removes a due date.
const None = "none"

// firstYear rejects a year of two digits, which a browser's date field sends as 0027.
const firstYear = 1900

var (
	errDate     = errors.New("must be an existing date such as 2027-03-31, or none")
	errRelative = errors.New("must be a time ahead such as 3d or 2w, today, tomorrow, an existing date such as 2027-03-31, or none")
	errMinutes  = errors.New("must be whole hours, days or weeks: m means minutes, so write a month as 30d")
)

// Parse returns a date in its stored form; "" for None and for an empty text.
func Parse(text string) (string, error) {
	text = strings.TrimSpace(text)
	if text == "" || strings.EqualFold(text, None) {
		return "", nil
	}
	day, err := time.Parse("2006-1-2", text)
	if err != nil || day.Year() < firstYear {
		return "", errDate
	}
	return day.Format(time.DateOnly), nil
}

// OfTracker returns the date with which a tracker's date or timestamp begins; "" if there is none. A
// timestamp keeps its own zone, because that is the date which the tracker shows.
func OfTracker(text string) string {
	date, _ := Parse(text[:min(len(text), len(time.DateOnly))])
	return date
}

// Resolve is Parse that also accepts a time ahead, such as 3d. It counts days of the calendar in the zone
// of from, so a day on which the clocks are changed is one day.
func Resolve(text string, from time.Time) (string, error) {
	if date, err := Parse(text); err == nil {
		return date, nil
	}
	ahead, err := parseAhead(text)
	if err != nil {
		return "", err
	}
	_, offset := from.Zone()
	return from.In(time.FixedZone("", offset)).Add(ahead).Format(time.DateOnly), nil
}

// Span returns the duration in a time ahead: "3 days" for "in 3 days", and "2w" for "+2w".
func Span(text string) string {
	text = strings.ToLower(strings.TrimSpace(text))
	return strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(text, "in"), "+"))
}

func parseAhead(text string) (time.Duration, error) {
	text = strings.ToLower(strings.TrimSpace(text))
	switch text {
	case "today":
		return 0, nil
	case "tomorrow":
		return duration.Day, nil
	}
	ahead, err := duration.Parse(Span(text))
	switch {
	case err != nil || ahead < 0:
		return 0, errRelative
	case ahead%time.Hour != 0:
		return 0, errMinutes
	}
	return ahead, nil
}
