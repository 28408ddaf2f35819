// Package duration parses durations for flags, variables, files and the API.
package duration

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Day is 24 hours, whatever the clocks do.
const Day = 24 * time.Hour

// units has the names of each unit. Words may also be plural.
var units = map[string]time.Duration{
	"ms": time.Millisecond, "millisecond": time.Millisecond,
	"s": time.Second, "sec": time.Second, "second": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hour": time.Hour,
	"d": Day, "day": Day,
	"w": 7 * Day, "wk": 7 * Day, "week": 7 * Day,
}

// calendarUnits has the usual number of days in the units that Parse rejects.
var calendarUnits = map[string]float64{"mo": 30, "mon": 30, "month": 30, "y": 365, "yr": 365, "year": 365}

var (
	term = lazyregexp.MustCompile(`^(\d+\.?\d*|\.\d+)\s*(\pL+)(?:,?\s+)?`)

	errForm  = errors.New("must be a duration, such as 90m, 24h, 30d or 1w")
	errMonth = errors.New("must not use M, which could be minutes or months: write 30m or 30d")
	errRange = errors.New("must be a duration of less than 290 years")
)

// Parse reads all that time.ParseDuration reads, and also days, weeks, words, capitals and
// spaces: "1d12h", "1w", "2 days". Its errors say what is allowed, and don't repeat the text.
func Parse(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	var sum time.Duration
	for rest := text; ; {
		m := term.FindStringSubmatch(rest)
		if m == nil {
			return 0, errForm
		}
		if m[2] == "M" && sum == 0 { // after a larger unit, as in 1H30M, it means minutes
			return 0, errMonth
		}
		name := strings.ToLower(m[2])
		if len(name) > 2 {
			name = strings.TrimSuffix(name, "s")
		}
		unit := units[name]
		n, _ := strconv.ParseFloat(m[1], 64) // term has checked it
		if days := calendarUnits[name]; days > 0 {
			return 0, fmt.Errorf("must be a duration without months or years, whose lengths vary: write %.0fd", min(n, 999)*days)
		}
		if unit == 0 {
			return 0, errForm
		}
		if n*float64(unit) >= float64(math.MaxInt64-sum) {
			return 0, errRange
		}
		sum += time.Duration(math.Round(n * float64(unit)))
		if rest = rest[len(m[0]):]; rest == "" {
			return sum, nil
		}
	}
}

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
