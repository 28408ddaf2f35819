package monitor

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (c *StatusCmd) coversFleet() bool { return c.Tenant == "" || c.Fleet }

// ownTroubles returns the troubles that the command lists. For a fleet, those are the operator's.
func (c *StatusCmd) ownTroubles(report *ops.HealthReport) []ops.Trouble {
	return slices.DeleteFunc(slices.Clone(report.Troubles), func(t ops.Trouble) bool { return t.ByMember && c.coversFleet() })
}

// hasProblems reports whether the command exits with 3. Many failures of members can hide an older one of the
// operator from their tenant's troubles, so the fleet's causes count too.
func (c *StatusCmd) hasProblems(report *ops.HealthReport) bool {
	f := report.Failures
	failsAmongMembers := f != nil && f.Shares != nil && f.Shares.Operator.Launches > 0
	return failsAmongMembers || len(c.ownTroubles(report)) > 0
}

// sayMembers prints the line about the members' problems, if there are any.
func sayMembers(a *call.APIClient, members *ops.MemberProblems) error {
	if members == nil {
		return nil
	}
	return a.Say("%s: `triggerd status --tenant ID` and `triggerd launches causes --all-tenants` list them.", members)
}

// sayProgress prints a line for each bulk work. For a fleet, one line counts that of members.
func (c *StatusCmd) sayProgress(a *call.APIClient, all []ops.Progress) error {
	ofMembers := 0
	tenants := make(map[string]bool)
	for _, p := range all {
		if p.ByMember && c.coversFleet() {
			ofMembers++
			tenants[p.Tenant] = true
			continue
		}
		name := cmp.Or(p.Title, p.Subscription, "connection "+p.Hook)
		if p.Tenant != c.Tenant {
			name = p.Tenant + ": " + name
		}
		if err := a.Say("%s: %s", name, p.String()); err != nil {
			return err
		}
	}
	if ofMembers == 0 {
		return nil
	}
	return a.Say("Members have bulk work of %s in %s: `triggerd status --tenant ID` shows its progress.",
		wording.Many(ofMembers, "trigger"), wording.Many(len(tenants), "tenant"))
}

// sayUrgent prints the fleet's causes, critical problems and warnings, so that they precede the inboxes of all tenants.
// It returns the troubles that are left to print.
func (c *StatusCmd) sayUrgent(a *call.APIClient, troubles []ops.Trouble) (rest []ops.Trouble, _ error) {
	if !c.coversFleet() {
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
	case report.MoreTenants && report.Members == nil: // an older server doesn't count them
		a.Note("There may be more: only the first tenants with problems were checked.")
	}
}
