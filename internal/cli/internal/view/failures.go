package view

import (
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// exampleBytes is how much of an error fits beside its cause.
const exampleBytes = 80

// PrintFailures prints the table of causes. wide adds exact times, the tenants and a whole error.
func PrintFailures(w io.Writer, causes []ops.FailureCause, atLeast, wide bool) error {
	number := func(n int) string {
		if atLeast {
			return strconv.Itoa(n) + "+"
		}
		return strconv.Itoa(n)
	}
	rows := [][]string{{"CAUSE", "LAUNCHES", "TENANTS", "FIRST", "LAST", "WHAT"}}
	if wide {
		rows[0] = append(rows[0], "REASON", "WORST TENANTS", "EXAMPLE")
	}
	for i := range causes {
		c := &causes[i]
		what := c.What
		if c.Status == 0 && c.Error != "" && !wide {
			what += ", such as: " + tracker.Clip(c.Error, exampleBytes)
		}
		row := []string{c.ID, number(c.Count), number(c.Tenants), failureTime(c.First, wide), failureTime(c.Last, wide), output.Plain(what)}
		if wide {
			row = append(row, string(c.Reason), strings.Join(c.Worst, ","), output.Plain(c.Error))
		}
		rows = append(rows, row)
	}
	return output.PrintTable(w, rows)
}

// failureTime returns a local time, with its date unless that is today.
func failureTime(at time.Time, exact bool) string {
	at = at.Local()
	switch {
	case exact:
		return at.Format(time.RFC3339)
	case at.Format(time.DateOnly) == time.Now().Format(time.DateOnly):
		return at.Format("15:04")
	}
	return at.Format("2006-01-02T15:04")
}

// SendCorrected returns the command that reruns the corrected launches of a cause, without "triggerd" and the tenant.
func SendCorrected(causeID string) string {
	return "launches rerun --all --state failed --corrected --cause " + causeID
}

// FailureAdvice returns lines with the commands for some causes. flags select their tenants and further filters.
func FailureAdvice(causes []ops.FailureCause, flags string) (lines []string) {
	retry := ""
	for i := range causes {
		c := &causes[i]
		if c.Corrected > 0 {
			lines = append(lines, wording.SendCorrected+": triggerd "+SendCorrected(c.ID)+flags)
		}
		if retry == "" && c.Corrected < c.Count {
			retry = c.ID
		}
	}
	if retry != "" {
		lines = append(lines, "Retry a cause: triggerd launches retry --all --state failed --cause "+retry+flags)
	}
	return lines
}
