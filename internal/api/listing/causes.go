package listing

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// botsNamed is how many bots of a cause a list names.
const botsNamed = 3

// OutageAdvice says what to do about launches that wait for a failing receiver.
const OutageAdvice = "Waiting launches are sent once the receiver works again."

// Cause is one row of a table of causes. It has failed launches, waiting ones, or both.
type Cause struct {
	ID, What, Error string
	Status          int
	First, Last     time.Time
	// Failed and Outage are zero if the cause has no such launches.
	Failed ops.FailureCause
	Outage ops.Outage
}

// Causes joins the causes of failed and of waiting launches. Those that still delay launches come first, but
// the members' come after all of the operator's.
func Causes(f *ops.Failures) (list []Cause) {
	if f.Outages != nil {
		for _, o := range f.Outages.Causes {
			list = append(list, Cause{ID: o.ID, What: o.What, Error: o.Error, Status: o.Status, First: o.First, Last: o.Last, Outage: o})
		}
	}
	for _, failed := range f.Causes {
		i := slices.IndexFunc(list, func(c Cause) bool { return c.ID == failed.ID })
		if i < 0 {
			i = len(list)
			list = append(list, Cause{ID: failed.ID, What: failed.What, Error: failed.Error, Status: failed.Status, First: failed.First})
		}
		c := &list[i]
		c.Failed = failed
		if failed.First.Before(c.First) {
			c.First = failed.First
		}
		if failed.Last.After(c.Last) {
			c.Last = failed.Last
		}
	}
	ofMembers := slices.DeleteFunc(slices.Clone(list), func(c Cause) bool { return !c.ByMember() })
	return append(slices.DeleteFunc(list, func(c Cause) bool { return c.ByMember() }), ofMembers...)
}

// Totals returns a line for the waiting launches, and one for the failed ones, if there are any.
func Totals(f *ops.Failures) (lines []string) {
	if f.Outages != nil && f.Outages.Waiting > 0 {
		lines = append(lines, f.Outages.String())
	}
	if f.Count > 0 {
		lines = append(lines, f.String())
	}
	return lines
}

// MoreCauses returns how many causes the totals include beyond those of Causes.
func MoreCauses(f *ops.Failures) int {
	if f.Outages == nil {
		return f.MoreCauses
	}
	return f.MoreCauses + f.Outages.MoreCauses
}

// OfMembers returns one line with the members' share of the totals; "" if they have none.
func OfMembers(f *ops.Failures) string {
	var parts []string
	add := func(shares *ops.CauseShares, launch string, atLeast bool) {
		if shares == nil {
			return
		}
		part := wording.Plural(shares.Members.Launches, launch) + " in " + wording.Plural(shares.Members.Tenants, "tenant")
		if atLeast {
			part = "at least " + part
		}
		parts = append(parts, part)
	}
	if f.Outages != nil {
		add(f.Outages.Shares, "waiting launch", f.Outages.AtLeast)
	}
	add(f.Shares, "failed launch", f.AtLeast)
	if parts == nil {
		return ""
	}
	return "Members have " + strings.Join(parts, ", and ")
}

// ByMember reports whether members' triggers or bots fail.
func (c *Cause) ByMember() bool { return c.Failed.ByMember || c.Outage.ByMember }

// Bots names the cause's bots, such as "bot app"; "" if it has none, or if What has the name instead of a host.
func (c *Cause) Bots() string {
	names := distinct(c.Outage.Bots, c.Failed.Bots)
	switch {
	case len(names) == 0, cmp.Or(c.Outage.Host, c.Failed.Host) == "":
		return ""
	case len(names) == 1:
		return "bot " + names[0]
	case len(names) > botsNamed:
		names = append(names[:botsNamed], "…")
	}
	return "bots " + strings.Join(names, ", ")
}

// Worst returns the tenants with the most launches.
func (c *Cause) Worst() []string { return distinct(c.Outage.Worst, c.Failed.Worst) }

// Tenants counts the cause's tenants. If many have both failed and waiting launches, the overlap is unknown.
func (c *Cause) Tenants() (n int, atLeast bool) {
	hasBoth := c.Outage.Tenants > 0 && c.Failed.Tenants > 0
	allNamed := len(c.Outage.Worst) == c.Outage.Tenants && len(c.Failed.Worst) == c.Failed.Tenants
	return max(c.Outage.Tenants, c.Failed.Tenants, len(c.Worst())), hasBoth && !allNamed
}

// distinct returns the names of both lists, each once and in their order.
func distinct(a, b []string) (names []string) {
	for _, name := range slices.Concat(a, b) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
