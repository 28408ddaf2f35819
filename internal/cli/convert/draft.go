package convert

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// triggersMax bounds the work of a conversion.
const triggersMax = 1000

// draft is a trigger. A translation sets spec's event and `if`, and converter.add completes the spec.
type draft struct {
	// name is any text until the draft is added.
	name   string
	origin string
	spec   trigger.SubscriptionSpec
	when   condition
	idle   time.Duration
	// do has plain texts, and no expressions.
	do trigger.CardAction
	// sweeps is set if the trigger runs on the workflow's schedule.
	sweeps bool
	// doubts say why the trigger is disabled.
	doubts remarks
	// defaults are the action's defaults that decide for the trigger, and comments are other remarks for its reader.
	defaults []fallback
	comments remarks
	// closesLabel is the stale label, if the trigger closes the items that have it.
	closesLabel  string
	repositories []string
}

// wholeWhen is when, with the test of the repository.
func (d *draft) wholeWhen() condition { return allOf(inRepositories(d.repositories), d.when) }

// neverFires reports whether the conditions of a draft contradict each other.
func (d draft) neverFires() bool {
	labels := d.spec.If
	excluded := tracker.InFold(labels.LabelsNone)
	allowed := func(label string) bool { return !excluded(label) }
	lacksChoice := len(labels.LabelsAny) > 0 && !slices.ContainsFunc(labels.LabelsAny, allowed)
	return d.when.isNever() || lacksChoice || slices.ContainsFunc(labels.LabelsAll, excluded)
}

// add completes drafts that depend on each other. It leaves out one that `apply` would reject, and disables the others.
func (c *converter) add(s *step, drafts []draft) {
	if len(c.names)+len(drafts) > triggersMax {
		s.gaps.addf("A conversion writes at most %d triggers. The rest are left out.", triggersMax)
		s.disableAsIncomplete()
		return
	}
	var valid []*draft
	var missing remarks
	for _, d := range drafts {
		// The name comes first, so that narrowing or omitting a trigger renames none.
		d.name = c.uniqueName(d.name)
		d.repositories = s.repositories
		if !c.narrow(s, &d) {
			continue
		}
		c.complete(&d)
		if err := match.Validate(&trigger.Subscription{ID: d.name, SubscriptionSpec: d.spec}); err != nil {
			s.gaps.addf("The trigger %s is left out, because it would be invalid: %v.", d.name, err)
			missing.addf("The trigger %s is missing.", d.name)
			continue
		}
		valid = append(valid, &d)
	}
	for _, d := range valid {
		d.origin = cmp.Or(d.origin, s.origin())
		d.doubts = slices.Concat(s.doubts, d.doubts, missing)
		d.spec.Disabled = len(d.doubts) > 0
	}
	if !c.reserve(s, valid) {
		s.disableAsIncomplete()
		return
	}
	s.triggers = append(s.triggers, valid...)
	c.triggers = append(c.triggers, valid...)
}

// narrow restricts a draft to the items that its step really changes, and reports whether any are left.
func (c *converter) narrow(s *step, d *draft) bool {
	const forever = 9999 * duration.Day // as people write "never"
	if d.idle >= forever {
		s.notes.addf("No item has waited %s, so there is no trigger %s.", durationText(d.idle), d.name)
		return false
	}
	s.keepPermitted(d)
	c.yieldToRivals(s, d)
	return !d.when.isNever()
}

func (c *converter) complete(d *draft) {
	const idleMax = 999 * duration.Day
	d.spec.On.BoardID = c.target.Board
	d.spec.When = d.wholeWhen().String()
	d.spec.Do = d.do.Clone()
	for _, text := range d.spec.Do.Texts() {
		*text = template(*text)
	}
	if d.spec.OutsidersPolicy("") != trigger.OutsidersAllow { // a workflow runs for anyone
		d.spec.Outsiders = trigger.OutsidersAllow
	}
	if d.idle > idleMax {
		d.doubts.addf("The source waits %s, but idle is at most %s.", durationText(d.idle), durationText(idleMax))
	}
	if d.idle > 0 {
		d.spec.Idle = durationText(min(d.idle, idleMax))
	}
}

// uniqueName begins with a repository's name, so that the files of two repositories don't replace each other's triggers.
func (c *converter) uniqueName(title string) string {
	const baseMax = 58 // which leaves room for a number
	base := tracker.NameFor(path.Base(c.target.Repositories[0]) + " " + title)
	base = strings.TrimRight(base[:min(len(base), baseMax)], "-")
	name := base
	for n := 2; c.names[name]; n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	c.names[name] = true
	return name
}

func countDisabled(triggers []*draft) (n int) {
	for _, d := range triggers {
		if d.spec.Disabled {
			n++
		}
	}
	return n
}
