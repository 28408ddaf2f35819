package monitor

import (
	"io"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// pausedPolicy prints one entry for all triggers that are paused with the same policy as all[at], if that is the first.
func (c *StatusCmd) pausedPolicy(w io.Writer, all []ops.Trouble, at int) error {
	first := &all[at]
	samePolicy := func(t ops.Trouble) bool { return t.Tenant == first.Tenant && t.Policy == first.Policy }
	if slices.ContainsFunc(all[:at], samePolicy) {
		return nil
	}
	var triggers, held int
	least := ""
	for i := range all {
		if !samePolicy(all[i]) {
			continue
		}
		triggers++
		held += all[i].Count
		if all[i].AtLeast {
			least = "at least "
		}
	}
	details := wording.Plural(triggers, "trigger")
	flag := c.tenantFlag(first.Tenant)
	resume := "triggerd triggers resume --policy " + first.Policy
	commands := []string{resume + flag}
	if held > 0 {
		details += ", " + least + wording.Plural(held, "launch") + " held"
		commands = []string{"triggerd launches ls --state held --reason paused" + flag, resume + flag, resume + " --discard" + flag}
	}
	what := "policy " + first.Policy + " is paused (" + details + ")" + first.AfterTitle(first.Cause)
	if first.Tenant != c.Tenant {
		what = first.Tenant + ": " + what
	}
	return output.PrintTrouble(w, false, what, commands...)
}
