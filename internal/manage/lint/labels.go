package lint

import (
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// warnOfAddedLabels warns of card.labeled with a label in `if` that the card is evidently meant to have already. For
// that kind, the label must be the added one.
func (r *Tenant) warnOfAddedLabels(w *warnings, s *trigger.Subscription) {
	required := slices.Concat(s.If.LabelsAll, s.If.LabelsAny)
	if s.Type() != ruletype.Event || len(required) == 0 || !slices.Contains(s.On.Kinds, tracker.KindLabeled) {
		return
	}
	field := "if.labels_all"
	if len(s.If.LabelsAll) == 0 {
		field = "if.labels_any"
	}
	const meaning = "with card.labeled, the trigger fires only when %q itself is added. "
	plain := "the trigger fires only when " + r.label(s, required[0]) + " itself is added"
	switch {
	case awaitsOtherLabel(s, required):
		w.addFor(s, field, plain, meaning+"To require that the card has it, remove this condition, and write when: (%s) && (%s)",
			required[0], hasLabels(&s.If, "card.labels"), strings.TrimSpace(s.When))
		if len(s.Consume) == 0 { // only a label of `if` can be consumed
			w.offer("Require that the card has it", func(s *trigger.SubscriptionSpec) {
				s.When = exprsource.And(hasLabels(&s.If, "card.labels"), s.When)
				s.If.LabelsAll = nil
				s.If.LabelsAny = nil
			})
		}
	case exprtext.ReadsAny(s.When, "event.added"):
	case slices.ContainsFunc(s.On.Kinds, oneOf(tracker.KindEdited, tracker.KindCommented, tracker.KindUnlabeled)):
		w.addFor(s, field, plain+", and not for other labels of a card that has it", meaning+"For any activity on a card that has it, write kinds: [%s]. To keep these kinds, replace this condition by when: (%s)",
			required[0], tracker.KindActivity, hasLabels(&s.If, "event.before.labels"))
	}
}

// awaitsOtherLabel reports whether `when` rejects the addition of each of the labels.
func awaitsOtherLabel(s *trigger.Subscription, labels []string) bool {
	const triesMax = 10
	aboutMore := func(test exprtext.Tokens) bool {
		return slices.ContainsFunc(test.Reads().Uses, func(u exprtext.Use) bool { return !u.Path.Within("event.added", "event.kind") })
	}
	when := exprtext.Scan(s.When).Assume(aboutMore).String()
	if !exprtext.ReadsAny(when, "event.added") || len(labels) > triesMax {
		return false
	}
	m := match.Stored(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: s.On.Kinds}, When: when}})
	return !slices.ContainsFunc(labels, func(label string) bool {
		added := &trigger.Event{BoardEvent: tracker.BoardEvent{Kind: tracker.KindLabeled, Added: []string{label}}}
		holds, err := m.HoldsFor(added, &tracker.Snapshot{})
		return holds || err != nil
	})
}

// hasLabels returns labels_all and labels_any as an expression about a list.
func hasLabels(c *trigger.Conditions, list exprtext.Path) string {
	tests := func(labels []string) (out []string) {
		for _, label := range labels {
			out = append(out, strconv.Quote(label)+" in "+string(list))
		}
		return out
	}
	all := strings.Join(tests(c.LabelsAll), " && ")
	one := strings.Join(tests(c.LabelsAny), " || ")
	if all == "" || one == "" {
		return all + one
	}
	return all + " && (" + one + ")"
}

// warnOfLabelPatterns warns of labels in `if` that look like patterns, and are taken literally.
func warnOfLabelPatterns(w *warnings, s *trigger.Subscription) {
	warn := func(field string, labels []string, negation string) {
		for _, label := range labels {
			if strings.Contains(label, "*") {
				plain := `"*" is no wildcard, so ` + strconv.Quote(label) + " means only a label of that very name"
				w.addFor(s, field, plain, "%s: remove it, and write when: (%s%s)", plain, negation, patternTest(label))
				if isAlternative := field == "if.labels_any" && len(labels) > 1; !isAlternative && !tracker.ContainsFold(s.Consume, label) {
					offerPrefix(w, label, negation != "")
				}
			}
		}
	}
	warn("if.labels_all", s.If.LabelsAll, "")
	warn("if.labels_any", s.If.LabelsAny, "")
	warn("if.labels_none", s.If.LabelsNone, "!")
}

// offerPrefix offers the phrase for a label in `if` whose only * is at its end.
func offerPrefix(w *warnings, label string, not bool) {
	prefix, rest, _ := strings.Cut(phrasebook.Clean(label), "*")
	prefix = strings.TrimSpace(prefix)
	term := phrasebook.Term{ID: phrasebook.LabelPrefix, Not: not, Values: []string{prefix}}
	button := "Match the labels that start with “" + prefix + "”"
	switch {
	case rest != "":
		return
	case prefix == "":
		term = phrasebook.Term{ID: phrasebook.AnyLabel, Not: not}
		button = "Match any label"
	}
	w.offer(button, func(s *trigger.SubscriptionSpec) {
		if not {
			s.If.LabelsNone = without(s.If.LabelsNone, label)
		} else {
			s.If.LabelsAll = without(s.If.LabelsAll, label)
			s.If.LabelsAny = without(s.If.LabelsAny, label)
		}
		addTerm(s, term)
	})
}

// patternTest returns the expression for a card that has a label like a pattern with *.
func patternTest(pattern string) string {
	var tests []string
	parts := strings.Split(strings.TrimSpace(pattern), "*")
	for i, part := range parts {
		function := "contains"
		switch i {
		case 0:
			function = "startsWith"
		case len(parts) - 1:
			function = "endsWith"
		}
		if part != "" {
			tests = append(tests, "l."+function+"("+strconv.Quote(part)+")")
		}
	}
	if len(tests) == 0 {
		return "has(card.labels)"
	}
	return "card.labels.exists(l, " + strings.Join(tests, " && ") + ")"
}
