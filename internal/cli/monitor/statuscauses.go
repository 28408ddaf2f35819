package monitor

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// causesShown is how many causes the status of a fleet lists.
	causesShown = 15
	// busyTenantsShown is in how many tenants a host may always reject launches as busy, and each keeps its entry.
	// Beyond that, the fault is the host's, and not that of single launches.
	busyTenantsShown = 3
)

// sayCauses prints the causes of the fleet's failed and waiting launches, and returns the troubles that are left to
// print. If only one tenant has such launches, those keep their entries, which have more advice.
func (c *StatusCmd) sayCauses(w io.Writer, troubles []ops.Trouble) ([]ops.Trouble, error) {
	f := &c.failures
	causes := listing.Causes(f)
	if len(causes) == 0 {
		return troubles, nil
	}
	shown := causes[:min(len(causes), causesShown)]
	if err := output.PrintTrouble(w, true, strings.Join(listing.Totals(f), "; ")); err != nil {
		return nil, err
	}
	if err := view.PrintCauses(w, shown, f, c.Output == "wide"); err != nil {
		return nil, err
	}
	var lines []string
	if more := len(causes) + listing.MoreCauses(f) - len(shown); more > 0 {
		lines = append(lines, fmt.Sprintf("And %d more: triggerd launches causes --all-tenants", more))
	}
	if f.Tenants > 1 {
		lines = append(lines, view.FailureAdvice(shown, " --all-tenants")...)
	}
	isBusyInTable := func(t ops.Trouble) bool { return t.Kind == ops.TroubleBusy && c.isInTable(&t, troubles) }
	if i := slices.IndexFunc(troubles, isBusyInTable); i >= 0 {
		t := &troubles[i]
		lines = append(lines, "Some were rejected for over an hour, such as: triggerd launches show "+trigger.ShortID(t.Effect)+c.tenantFlag(t.Tenant))
	}
	const details = "Tenants and errors: triggerd launches causes --all-tenants -o wide"
	switch {
	case c.foldsOutages():
		lines = append(lines, listing.OutageAdvice+" "+details)
	case f.Tenants > 1:
		lines = append(lines, details)
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, "    "+line); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(slices.Clone(troubles), func(t ops.Trouble) bool { return c.isInTable(&t, troubles) }), nil
}

// foldsOutages reports whether the table of causes replaces the entries that have an outage's id.
func (c *StatusCmd) foldsOutages() bool {
	return c.failures.Outages != nil && c.failures.Outages.Tenants > 1
}

// isInTable reports whether the table of causes replaces a trouble.
func (c *StatusCmd) isInTable(t *ops.Trouble, all []ops.Trouble) bool {
	foldsFailures := c.failures.Tenants > 1
	switch {
	case t.Kind == ops.TroubleFailed:
		mayBeUnread := c.failures.AtLeast && c.causeOf(t) == nil // other tenants' rows have used up the limit
		return foldsFailures && !mayBeUnread
	case t.OutageID != "" && c.foldsOutages():
		isRare := func(o ops.Outage) bool { return o.ID == t.OutageID && o.Tenants <= busyTenantsShown }
		return t.Kind != ops.TroubleBusy || !slices.ContainsFunc(c.failures.Outages.Causes, isRare)
	case t.Kind == ops.TroublePaused && t.Until != nil: // a circuit breaker outlasts the retries that have opened it
		return foldsFailures && slices.ContainsFunc(all, func(o ops.Trouble) bool {
			return o.Reason == trigger.ReasonExhausted && o.Tenant == t.Tenant && o.Bot == t.Bot
		})
	}
	return false
}

// troubles prints the troubles. A tenant's failures get one entry for each cause.
func (c *StatusCmd) troubles(w io.Writer, all []ops.Trouble) (err error) {
	for i, t := range all {
		switch {
		case t.Policy != "":
			err = c.pausedPolicy(w, all, i)
		case c.causeOf(&t) != nil:
			err = c.cause(w, all, i)
		case t.CauseID == "": // an older server
			err = c.trouble(w, &t, "--reason "+string(t.Reason))
		default:
			err = c.trouble(w, &t, "--cause "+t.CauseID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// causeOf returns the report's cause of a trouble; nil if it has none.
func (c *StatusCmd) causeOf(t *ops.Trouble) *ops.FailureCause {
	i := slices.IndexFunc(c.failures.Causes, func(f ops.FailureCause) bool { return f.ID == t.SharedCauseID })
	if i < 0 {
		return nil
	}
	return &c.failures.Causes[i]
}

// cause prints the cause of all[at], if that is its first trouble, which then serves as the example.
func (c *StatusCmd) cause(w io.Writer, all []ops.Trouble, at int) error {
	t := all[at]
	var bots, triggers []string
	texts := make(map[string]bool)
	for i := range all {
		if all[i].SharedCauseID != t.SharedCauseID {
			continue
		}
		if i < at {
			return nil
		}
		bots = append(bots, all[i].Bot)
		triggers = append(triggers, strings.Split(all[i].Triggers, ", ")...)
		texts[all[i].Cause] = true
	}
	cause := c.causeOf(&t)
	t.Bot = joinNames(bots)
	t.Triggers = joinNames(triggers)
	t.Count = cause.Count
	t.AtLeast = c.failures.AtLeast
	t.Since = &cause.First
	if len(texts) > 1 {
		t.Cause = fmt.Sprintf("%d different errors, such as: %s", len(texts), t.Cause)
	}
	return c.trouble(w, &t, "--cause "+cause.ID)
}

func joinNames(names []string) string {
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}
