package view

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// exampleBytes is how much of an error fits beside its cause.
const exampleBytes = 80

// PrintCauses prints a table with some of the causes of all. wide adds exact times, the tenants and a whole error.
func PrintCauses(w io.Writer, causes []listing.Cause, all *ops.Failures, wide bool) error {
	hasOutages := all.Outages != nil && all.Outages.Waiting > 0
	head := []string{"CAUSE", "LAUNCHES", "TENANTS", "FIRST", "LAST", "WHAT"}
	if hasOutages {
		head = slices.Replace(head, 1, 2, "FAILED", "WAITING")
	}
	if wide {
		head = append(head, "REASON", "WORST TENANTS", "EXAMPLE")
	}
	rows := [][]string{head}
	for i := range causes {
		c := &causes[i]
		row := []string{c.ID, number(c.Failed.Count, all.AtLeast)}
		tenants, moreTenants := c.Tenants()
		if hasOutages {
			row = append(row, number(c.Outage.Waiting, all.Outages.AtLeast))
			moreTenants = moreTenants || all.Outages.AtLeast
		}
		row = append(row, number(tenants, moreTenants || all.AtLeast), failureTime(c.First, wide), failureTime(c.Last, wide), describeCause(c, wide))
		if wide {
			row = append(row, string(c.Failed.Reason), strings.Join(c.Worst(), ","), output.Plain(c.Error))
		}
		rows = append(rows, row)
	}
	return output.PrintTable(w, rows)
}

func number(n int, atLeast bool) string {
	if atLeast {
		return strconv.Itoa(n) + "+"
	}
	return strconv.Itoa(n)
}

func describeCause(c *listing.Cause, wide bool) string {
	what := c.What
	if bots := c.Bots(); bots != "" {
		what += " (" + bots + ")"
	}
	if c.ByMember() {
		what = "members: " + what
	}
	needsExample := c.Status == 0 && !c.Outage.Busy
	switch {
	case c.Error == "" || wide:
	case c.Status/100 == 2: // only the whole error says what is wrong with a success
		what += ", such as: " + c.Error
	case needsExample:
		what += ", such as: " + tracker.Clip(c.Error, exampleBytes)
	}
	return output.Plain(what)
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
func FailureAdvice(causes []listing.Cause, flags string) (lines []string) {
	retry := ""
	for i := range causes {
		c := &causes[i].Failed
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

// OutageAdvice returns a line about the first of the causes, if launches wait for it.
func OutageAdvice(causes []listing.Cause) []string {
	if len(causes) == 0 || causes[0].Outage.Waiting == 0 {
		return nil
	}
	o := &causes[0].Outage
	return []string{listing.OutageAdvice + " See one: triggerd launches show " + trigger.ShortID(o.Effect) + " --tenant " + o.Tenant}
}
