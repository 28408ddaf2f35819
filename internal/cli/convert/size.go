package convert

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// entriesMaxBytes leaves room for the header, and for the remarks of disableAsIncomplete, in the 1 MiB that `apply` reads.
const entriesMaxBytes = 768 << 10

// size is what the triggers use of the limits of `apply`.
type size struct{ expressions, entries int }

// reserve reports whether `apply` accepts the file with some further triggers. If not, the step has to stay.
func (c *converter) reserve(s *step, drafts []*draft) bool {
	next := c.size
	for _, d := range drafts {
		text, _ := d.yaml() // Result.YAML reports an error
		indentation := 2 * strings.Count(text, "\n")
		next.entries += len(text) + indentation
		next.expressions += match.ExpressionBytes(&trigger.Subscription{SubscriptionSpec: d.spec})
	}
	switch {
	case next.expressions > match.ExpressionsOfTenantMax:
		s.gaps.addf("Triggers are left out, because a tenant's expressions may have %d bytes. Each trigger lists all repositories: "+
			"convert fewer at once, and apply each file to its own tenant.", match.ExpressionsOfTenantMax)
	case next.entries > entriesMaxBytes:
		s.gaps.addf("Triggers are left out, because the file would be too large. Convert this workflow alone, with another --policy.")
	default:
		c.size = next
		return true
	}
	return false
}

// disableAsIncomplete disables the triggers of a step that lacks others. The step has to stay, so both would do the same work.
func (s *step) disableAsIncomplete() {
	const why = "Some of the step's triggers are left out."
	if slices.Contains(s.doubts, why) {
		return
	}
	s.doubts.addf(why)
	for _, d := range s.triggers {
		d.doubts.addf(why)
		d.spec.Disabled = true
	}
}
