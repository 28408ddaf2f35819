package config

import (
	"strings"
	"time"
)

// NextTimes is how many of the next times of a schedule are shown.
const NextTimes = 5

// ShowTimes lists times in one line, each in its own zone.
func ShowTimes(times []time.Time) string {
	texts := make([]string, len(times))
	for i, at := range times {
		texts[i] = at.Format("Mon 2006-01-02 15:04 -07:00")
	}
	return strings.Join(texts, ", ")
}
