package monitor

import (
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sayUrgent prints the fleet's causes, critical problems and warnings, so that they precede the inboxes of all tenants.
// It returns the troubles that are left to print.
func (c *StatusCmd) sayUrgent(a *call.APIClient, troubles []ops.Trouble) (rest []ops.Trouble, _ error) {
	if c.Tenant != "" && !c.Fleet {
		return troubles, nil
	}
	troubles, err := c.sayCauses(a.Out, troubles)
	if err != nil {
		return nil, err
	}
	var urgent []ops.Trouble
	for _, t := range troubles {
		if t.Severity == ops.SeverityCritical || t.Severity == ops.SeverityWarning {
			urgent = append(urgent, t)
		} else {
			rest = append(rest, t)
		}
	}
	return rest, c.troubles(a.Out, urgent)
}

// noteOmitted says how many tenants the report omits, if any.
func noteOmitted(a *call.APIClient, report *ops.HealthReport) {
	omitted := wording.Plural(report.OmittedTenants, "more tenant")
	if report.OmittedAtLeast {
		omitted = "At least " + omitted
	}
	switch {
	case report.OmittedFailing > 0:
		a.Note("%s omitted, %d of them with failures: `triggerd launches ls --all-tenants --state failed` lists all failed launches.", omitted, report.OmittedFailing)
		if report.Failures != nil && report.Failures.Count > 0 {
			a.Note("The table of causes includes those tenants.")
		}
	case report.OmittedTenants > 0:
		a.Note("%s with held or unfinished work omitted: `triggerd status --tenant ID` checks one.", omitted)
	case report.MoreTenants: // an older server doesn't count them
		a.Note("There may be more: only the first tenants with problems were checked.")
	}
}
