// Package rate parses a number of requests per unit of time, such as 300/m.
package rate

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const countMax = 1_000_000

// Rate is Count requests in each Unit. The zero value is no limit.
type Rate struct {
	Count int
	Unit  time.Duration
}

var (
	syntax = lazyregexp.MustCompile(`^(\d+|[1-9]\d{0,2}(?:,\d{3})+)(?:requests?|reqs?)?(?:/1?|per|an?)([a-z]+)$`)
	units  = map[string]time.Duration{
		"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
		"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
		"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	}
	symbols = map[time.Duration]string{time.Second: "s", time.Minute: "m", time.Hour: "h"}

	errSyntax = errors.New("must be a whole number of requests per s, m or h, such as 5/s or 300/m")
	errCount  = errors.New("must allow 1 to 1,000,000 requests; leave it empty for no limit")
)

// Parse reads a rate as people type it: "5/s", "300 / min" or "1,000 per hour". An empty text is no limit.
func Parse(text string) (Rate, error) {
	text = strings.ToLower(strings.Join(strings.Fields(text), ""))
	if text == "" {
		return Rate{}, nil
	}
	parts := syntax.FindStringSubmatch(text)
	if parts == nil || units[parts[2]] == 0 {
		return Rate{}, errSyntax
	}
	count, err := strconv.Atoi(strings.ReplaceAll(parts[1], ",", ""))
	if err != nil || count < 1 || count > countMax {
		return Rate{}, errCount
	}
	return Rate{Count: count, Unit: units[parts[2]]}, nil
}

// Stored is Parse for a text that was validated when it was saved.
func Stored(text string) Rate {
	r, _ := Parse(text)
	return r
}

// IsZero reports whether the rate is no limit.
func (r Rate) IsZero() bool { return r.Count == 0 }

// String returns the form that is stored.
func (r Rate) String() string {
	if r.IsZero() {
		return ""
	}
	return strconv.Itoa(r.Count) + "/" + symbols[r.Unit]
}

// Gap returns the mean time between two requests.
func (r Rate) Gap() time.Duration { return r.Unit / time.Duration(max(r.Count, 1)) }

// Burst returns how many requests may be sent at once: one second's worth, and at least one.
func (r Rate) Burst() int { return max(1, r.Count/max(1, int(r.Unit.Seconds()))) }
