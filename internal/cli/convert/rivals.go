package convert

import (
	"reflect"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Steps of actions/stale that share a label close each other's items. The shorter wait decides, and of equal waits
// the earlier step.

var isPull = term("card.external.pull_request")

// yieldToRivals compares a closing draft with those of earlier steps. Timers of equal length would race, so the draft
// leaves out the items that an earlier one closes.
func (c *converter) yieldToRivals(s *step, d *draft) {
	if d.closesLabel == "" {
		return
	}
	for _, rival := range c.triggers {
		if d.when.isNever() || !d.competesWith(rival) {
			continue
		}
		switch {
		case rival.idle < d.idle:
			s.reportShorterWait(rival, d)
		case rival.idle > d.idle:
			s.reportShorterWait(d, rival)
		case !reflect.DeepEqual(rival.do, d.do):
			s.notes.addf("%s comes first, so it closes the items with the label %s that both steps cover.", rival.name, quoted(d.closesLabel))
			d.comments.addf("This trigger leaves out the items that %s closes, whose step comes first.", rival.name)
			d.exclude(rival)
		}
	}
}

func (s *step) reportShorterWait(short, long *draft) {
	const format = "%s shares the label %s with %s, so an item that both cover closes after %s instead of %s."
	for _, list := range []*remarks{&s.tasks, &long.comments} {
		list.addf(format, long.name, quoted(long.closesLabel), short.name, durationText(short.idle), durationText(long.idle))
	}
}

// competesWith reports whether an enabled trigger may close the same items for the same label.
func (d *draft) competesWith(rival *draft) bool {
	if rival.spec.Disabled || tracker.Fold(rival.closesLabel) != tracker.Fold(d.closesLabel) {
		return false
	}
	sharesRepository := slices.ContainsFunc(rival.repositories, tracker.InFold(d.repositories))
	return sharesRepository && !slices.ContainsFunc(each(rival.requirements(), not), among(d.requirements()))
}

// exclude narrows the draft to the items that a rival doesn't cover.
func (d *draft) exclude(rival *draft) {
	further := slices.DeleteFunc(rival.requirements(), among(d.requirements()))
	switch spared := anyOf(each(further, not)...); spared.String() {
	case isPull.String():
		d.leaveOut(issues)
	case not(isPull).String():
		d.leaveOut(pulls)
	default:
		d.when = allOf(d.when, spared)
	}
}

// requirements returns the conditions that all hold for an item that the draft covers.
func (d *draft) requirements() []condition {
	has := func(label string) condition { return hasLabel(tracker.Fold(label)) }
	labels := d.spec.If
	tests := slices.Concat(each(labels.LabelsAll, has), each(each(labels.LabelsNone, has), not))
	if len(labels.LabelsAny) > 0 {
		tests = append(tests, anyOf(each(labels.LabelsAny, has)...))
	}
	if !d.covers(issues) {
		tests = append(tests, isPull)
	}
	if !d.covers(pulls) {
		tests = append(tests, not(isPull))
	}
	return allOf(append(tests, d.wholeWhen())...).parts
}

// among returns a test for being one of the conditions.
func among(conditions []condition) func(condition) bool {
	texts := make(map[string]bool)
	for _, c := range conditions {
		texts[c.String()] = true
	}
	return func(c condition) bool { return texts[c.String()] }
}
