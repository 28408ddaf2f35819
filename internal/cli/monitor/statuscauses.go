package monitor

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// causesShown is how many causes the status of a fleet lists.
const causesShown = 15

// sayCauses prints the causes of the fleet's failures, and returns the troubles that are left to print. If only one
// tenant has failures, those keep their entries, which have more advice.
func (c *StatusCmd) sayCauses(w io.Writer, troubles []ops.Trouble) ([]ops.Trouble, error) {
	f := &c.failures
	if f.Count == 0 {
		return troubles, nil
	}
	shown := f.Causes[:min(len(f.Causes), causesShown)]
	if err := output.PrintTrouble(w, true, f.String()); err != nil {
		return nil, err
	}
	if err := view.PrintFailures(w, shown, f.AtLeast, c.Output == "wide"); err != nil {
		return nil, err
	}
	var lines []string
	if more := len(f.Causes) + f.MoreCauses - len(shown); more > 0 {
		lines = append(lines, fmt.Sprintf("And %d more: triggerd launches causes --all-tenants", more))
	}
	if f.Tenants > 1 {
		lines = append(lines, view.FailureAdvice(shown, " --all-tenants")...)
		lines = append(lines, "Tenants and errors: triggerd launches causes --all-tenants -o wide")
		troubles = slices.DeleteFunc(slices.Clone(troubles), func(t ops.Trouble) bool { return t.Kind == ops.TroubleFailed })
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(w, "    "+line); err != nil {
			return nil, err
		}
	}
	return troubles, nil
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
