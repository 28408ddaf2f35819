package web

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// triggerGroup has the listed triggers of one policy, or those without a policy.
type triggerGroup struct {
	Policy string
	policyCounts
	Rows []triggerRow
}

// policyCounts counts all triggers of a policy, whatever the list's filter and page.
type policyCounts struct {
	Total, Running int
	// Paused counts the enabled triggers that resuming the policy would start.
	Paused int
}

func (n policyCounts) with(s *api.Subscription) policyCounts {
	n.Total++
	switch {
	case s.Disabled:
	case s.PausedWithPolicy:
		n.Paused++
	case !s.Paused:
		n.Running++
	}
	return n
}

// Groups returns the rows by policy.
func (l *triggerList) Groups() (groups []triggerGroup) {
	for i, row := range l.Rows {
		if i == 0 || row.Policy != l.Rows[i-1].Policy {
			groups = append(groups, triggerGroup{Policy: row.Policy, policyCounts: l.policies[row.Policy]})
		}
		last := &groups[len(groups)-1]
		last.Rows = append(last.Rows, row)
	}
	return groups
}

// compareListed puts the policies first, by name. A policy begins with its triggers that can close or lock, and ends
// with the disabled ones.
func compareListed(a, b foundTrigger) int {
	if a.Policy != b.Policy && (a.Policy == "" || b.Policy == "") {
		return cmp.Compare(b.Policy, a.Policy)
	}
	return cmp.Or(cmp.Compare(a.Policy, b.Policy), cmp.Compare(a.placeInPolicy(), b.placeInPolicy()), compareShown(a.shown, b.shown))
}

func (t foundTrigger) placeInPolicy() int {
	switch {
	case t.Policy == "":
	case t.Disabled:
		return 1
	case len(t.marks) > 0:
		return -1
	}
	return 0
}

// policyChange pauses or resumes a policy.
func (p *Pages) policyChange(c *call) (string, error) {
	change := c.PathValue("change")
	if change != "pause" && change != "resume" {
		return "", &client.Error{Status: http.StatusNotFound, Problem: true, Detail: httpcall.NotFound}
	}
	var done api.PolicyPause
	if err := c.api.Post(c.Context(), c.path("policies", c.PathValue("name"), change), nil, &done); err != nil {
		return "", err
	}
	which := wording.Plural(len(done.Triggers), "trigger") + " of " + done.Policy
	if change == "pause" {
		c.say("Paused " + which + ". Their launches and actions are held until you resume the policy.")
	} else {
		c.say("Resumed " + which + "." + stillPaused(done.Kept))
		c.sayStillPaused("")
	}
	return "", nil
}

// stillPaused returns the sentence that names the first triggers with a pause of their own; "" if there are none.
func stillPaused(kept []api.SubscriptionPause) string {
	const shown = 5
	if len(kept) == 0 {
		return ""
	}
	var names []string
	for _, s := range kept[:min(shown, len(kept))] {
		names = append(names, s.Name+" (by "+wording.Who(s.By)+")")
	}
	if len(kept) > shown {
		names = append(names, "and "+wording.Plural(len(kept)-shown, "other"))
	}
	return " Still paused separately: " + strings.Join(names, ", ") + "."
}
