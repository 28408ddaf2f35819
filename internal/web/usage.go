package web

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// monthUsage is the line about members' runs on the list of triggers.
type monthUsage struct {
	Text string
	// Reached is set if members' triggers fire nothing.
	Reached bool
}

// monthUsage returns nil if there is nothing to say. hasTheirs says that the tenant has members' triggers.
func (c *call) monthUsage(hasTheirs bool) (*monthUsage, error) {
	if !hasTheirs && !c.isMember() {
		return nil, nil
	}
	var usage api.TenantUsage
	if _, err := c.api.Get(c.Context(), c.path("usage"), nil, &usage); err != nil {
		return nil, err
	}
	whose := "Members' triggers"
	if c.isMember() {
		whose = "Your triggers"
	}
	this := usage.Items[0]
	switch limit := usage.RunsPerMonth; {
	case limit == nil && this.MemberRuns == 0:
		return nil, nil
	case limit == nil:
		return &monthUsage{Text: whose + " have used " + wording.Many(this.MemberRuns, "run") + " this month."}, nil
	case *limit == 0:
		return &monthUsage{Text: whose + " are suspended, and don't run.", Reached: true}, nil
	}
	out := &monthUsage{Reached: this.MemberRuns >= *usage.RunsPerMonth}
	out.Text = whose + " have used " + wording.Grouped(this.MemberRuns) + " of " + wording.Many(*usage.RunsPerMonth, "run") + " this month."
	if start, err := time.Parse("2006-01", this.Month); err == nil && out.Reached {
		out.Text += " They don't run again until " + start.AddDate(0, 1, 0).Format("January 2") + " (UTC), unless the limit is raised."
	}
	return out, nil
}

// addMonth puts the runs of a month into a preview: as a warning if they exceed the limit, and otherwise into its forecast.
func (w *would) addMonth(month *ops.MonthlyRuns) {
	if month == nil {
		return
	}
	w.Forecast = slices.DeleteFunc(slices.Clone(w.Forecast), func(line string) bool { return line == month.Text })
	if month.Exceeds {
		w.RunLimit = "This trigger " + month.Text + "."
	} else {
		w.Forecast = append(w.Forecast, month.Text)
	}
}
