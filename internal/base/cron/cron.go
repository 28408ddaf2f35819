// Package cron says when a schedule is due: minute, hour, day of the month, month and weekday,
// as crontab has them, in a time zone.
package cron

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata"
	"unicode"

	robfig "github.com/robfig/cron/v3"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Schedule is a parsed schedule. Each of its sets has a bit for each value.
type Schedule struct {
	minutes, hours, days, months, weekdays uint64
	monthDays                              monthDays
	// everyDay is set if the day of the month or the weekday begins with *. A day then has to
	// match both, and otherwise one of them.
	everyDay bool
	// fixed is set if the hour does not begin with *. See Next.
	fixed bool
	zone  *time.Location
}

var fields = []struct {
	name, values string
	most         int
	more         string
}{
	{"minute", "0 to 59", 59, ""},
	{"hour", "0 to 23", 23, ""},
	{"day of the month", "1 to 31", 31, ". L is the last day"},
	{"month", "1 to 12 or jan to dec", 12, ""},
	{"weekday", "0 to 7 or sun to sat", 6, ". mon#1 is the first Monday of the month, and friL the last Friday"},
}

var (
	errFields = errors.New(`must be a cron expression with five fields (minute, hour, day of the month, month and weekday), such as "0 9 * * 1-5", or be one of @hourly, @daily, @weekly, @monthly and @yearly; seconds, @every and TZ= are not allowed`)
	errNever  = errors.New("must name a date that exists: this one never occurs")
)

var (
	parser = robfig.NewParser(robfig.Minute | robfig.Hour | robfig.Dom | robfig.Month | robfig.Dow)
	// partForm is a part of a field's list. The parser would take more: it reads *-5 as *.
	partForm = lazyregexp.MustCompile(`^(?:\*|\w+(?:-\w+)?)(?:/(\d+))?$`)
)

// Parse reads a schedule. Its errors say what is allowed, and don't repeat the text.
func Parse(text string, zone *time.Location) (*Schedule, error) {
	text = Canonical(text)
	parts := strings.Fields(text)
	if len(parts) != len(fields) || strings.ContainsAny(text, "@=") {
		return nil, errFields
	}
	s := &Schedule{everyDay: needsBothDays(parts), fixed: !strings.HasPrefix(parts[1], "*"), zone: zone}
	for i, set := range []*uint64{&s.minutes, &s.hours, &s.days, &s.months, &s.weekdays} {
		for _, entry := range s.monthDays.cut(i, parts[i]) {
			values, ok := parseEntry(i, entry)
			if !ok {
				f := fields[i]
				return nil, fmt.Errorf("the %s must be *, %s, or ranges, lists and steps of these: 1-5, 1,3 or */2%s", f.name, f.values, f.more)
			}
			*set |= values
		}
	}
	if s.first(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)).IsZero() {
		return nil, errNever
	}
	return s, nil
}

// parseEntry returns the set of values that one entry of a field's list names.
func parseEntry(field int, entry string) (values uint64, ok bool) {
	alone := []string{"*", "*", "*", "*", "*"}
	alone[field] = entry
	parsed, err := parser.Parse(strings.Join(alone, " "))
	m := partForm.FindStringSubmatch(entry)
	if err != nil || m == nil {
		return 0, false
	}
	// A step that is longer than the field would mean another one than people expect.
	if step, _ := strconv.Atoi(m[1]); step > fields[field].most {
		return 0, false
	}
	spec := parsed.(*robfig.SpecSchedule)
	const all = 1<<60 - 1 // the parser marks * with a bit above
	return []uint64{spec.Minute, spec.Hour, spec.Dom, spec.Month, spec.Dow}[field] & all, true
}

// yearsMax is the longest time between two dates of a schedule: February has five Mondays in
// 2072, and then in 2112.
const yearsMax = 41

// first returns the first date and time from `from` on that the schedule names. All of them are
// in UTC here, and stand for what a clock shows. The result is zero if there is none.
func (s *Schedule) first(from time.Time) time.Time {
	from = from.Add(time.Minute - 1).Truncate(time.Minute)
	day := from.Truncate(24 * time.Hour)
	for end := day.AddDate(yearsMax, 0, 0); day.Before(end); day = day.AddDate(0, 0, 1) {
		if !has(s.months, int(day.Month())) {
			day = day.AddDate(0, 1, -day.Day()) // the last of this month
			continue
		}
		if !s.namesDay(day) {
			continue
		}
		for hour := range 24 {
			at := day.Add(time.Duration(hour) * time.Hour)
			if !has(s.hours, hour) || !at.Add(time.Hour).After(from) {
				continue
			}
			left := s.minutes
			if at.Before(from) {
				left &^= 1<<from.Minute() - 1
			}
			if left != 0 {
				return at.Add(time.Duration(bits.TrailingZeros64(left)) * time.Minute)
			}
		}
	}
	return time.Time{}
}

func (s *Schedule) namesDay(day time.Time) bool {
	byDate := has(s.days, day.Day()) || s.monthDays.namesDate(day)
	byWeekday := has(s.weekdays, int(day.Weekday())) || s.monthDays.namesWeekday(day)
	if s.everyDay {
		return byDate && byWeekday
	}
	return byDate || byWeekday
}

func has(set uint64, value int) bool { return set&(1<<value) != 0 }

// Next returns when the schedule is due next after t; zero if it never is.
//
// If the clocks are changed, an hour is skipped or comes twice. What is due each hour, or each
// few hours, goes on by the clock. What is due at fixed hours is due once for each date: right
// after the change if its time was skipped, and not again if its time comes again.
func (s *Schedule) Next(t time.Time) time.Time {
	t = t.In(s.zone)
	_, offset := t.Zone()
	began, ends := bounds(t)
	from := shown(t, offset).Add(1)
	if s.fixed && !began.IsZero() {
		_, before := began.Add(-1).Zone()
		if passed := shown(began, before); passed.After(from) {
			from = passed
		}
	}
	for {
		next := s.first(from)
		if next.IsZero() {
			return next
		}
		next = next.Add(-time.Duration(offset) * time.Second)
		if ends.IsZero() || next.Before(ends) {
			if next.Before(began) { // its time was skipped
				next = began
			}
			return next.In(s.zone)
		}
		// The clocks are changed before that.
		from = shown(ends, offset)
		began = ends
		_, offset = began.Zone()
		_, ends = bounds(began)
		if !s.fixed {
			from = shown(began, offset)
		}
	}
}

// bounds returns when the clocks were changed before t, and when they will be next; zero if
// never. Go's answer for the last day of a leap year can be too early (golang/go#81583).
func bounds(t time.Time) (began, ends time.Time) {
	began, ends = t.ZoneBounds()
	if !ends.IsZero() && !ends.After(t) {
		ends = t.Truncate(24 * time.Hour).Add(24 * time.Hour)
	}
	return began, ends
}

// shown returns what a clock with an offset from UTC shows at a time.
func shown(t time.Time, offset int) time.Time {
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// Last returns the latest time up to upTo at which the schedule was due, given an earlier one.
func (s *Schedule) Last(due, upTo time.Time) time.Time {
	ago := func(minutes int) time.Time { return s.Next(upTo.Add(-time.Duration(minutes) * time.Minute)) }
	most := int(upTo.Sub(due) / time.Minute)
	n := sort.Search(most+1, func(minutes int) bool {
		next := ago(minutes)
		return !next.IsZero() && !next.After(upTo)
	})
	if n > most {
		return due
	}
	return ago(n)
}

var (
	zoneForm = lazyregexp.MustCompile(`^[A-Z][A-Za-z0-9_+/-]*$`)
	zoneWord = lazyregexp.MustCompile(`[A-Za-z]+`)
)

// irregularWords are the words in names of zones that are not simply capitalized. Go can't list
// the zones, and looks them up by their exact names.
var irregularWords = strings.Fields(`
	ACT CDT CET CHAT CST EDT EET EST GB GMT HST IN LHI MDT MET MST NSW NZ PDT PRC PST ROC ROK SU UCT US UTC WET
	BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo au es of`)

// Zone returns a time zone by its name in the IANA database, in any case and with spaces for
// underscores. The zone's String is the exact name.
func Zone(name string) (*time.Location, error) {
	name = strings.Join(strings.Fields(name), "_")
	recased := zoneWord.ReplaceAllStringFunc(name, func(word string) string {
		if i := slices.IndexFunc(irregularWords, func(w string) bool { return strings.EqualFold(w, word) }); i >= 0 {
			return irregularWords[i]
		}
		return strings.ToUpper(word[:1]) + strings.ToLower(word[1:])
	})
	// The name as it was written comes last, because some file systems ignore case.
	for _, name := range []string{recased, name} {
		if zoneForm.MatchString(name) && !strings.EqualFold(name, "Local") {
			if zone, err := time.LoadLocation(name); err == nil {
				return zone, nil
			}
		}
	}
	return nil, errors.New("must be the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
}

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

var weekdayRange = lazyregexp.MustCompile(`^(\w+)(?:-(\w+)(?:/([1-6]))?)?$`)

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
