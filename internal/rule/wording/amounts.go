package wording

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
)

// Grouped returns a count with separators: "2,000".
func Grouped(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", Grouped(n/1000), n%1000)
}

// Many is Plural with separators: "2,000 cards".
func Many(n int, noun string) string {
	return Grouped(n) + strings.TrimPrefix(Plural(n, noun), strconv.Itoa(n))
}

// Roughly returns an estimated duration: "about 40 minutes".
func Roughly(d time.Duration) string {
	in := func(unit time.Duration, name string) string { return "about " + Plural(int(d.Round(unit)/unit), name) }
	switch {
	case d < time.Minute:
		return "less than a minute"
	case d < 2*time.Hour:
		return in(time.Minute, "minute")
	case d < 3*duration.Day:
		return in(time.Hour, "hour")
	}
	return in(duration.Day, "day")
}
