package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Report returns the lines that say what became of each step, and what to do with each file.
func (r *Result) Report() (lines []string) {
	var verdicts []string
	for _, src := range r.sources {
		for _, s := range src.steps {
			lines = append(lines, s.report()...)
			lines = append(lines, "")
		}
		verdicts = append(verdicts, src.verdict()...)
	}
	total := "Wrote " + countOf(r.triggers) + " for " + r.target.Repository + "."
	if len(lines) == 0 && !r.Failed() {
		total += fmt.Sprintf(" Only %s, %s and %s are converted.", staleAction.name, labelerAction.name, lockAction.name)
	}
	return slices.Concat(lines, verdicts, []string{total})
}

func countOf(triggers []*draft) string {
	text := fmt.Sprintf("%d triggers", len(triggers))
	if len(triggers) == 1 {
		text = "1 trigger"
	}
	if disabled := countDisabled(triggers); disabled > 0 {
		text += fmt.Sprintf(" (%d disabled)", disabled)
	}
	return text
}

func (s *step) report() []string {
	lines := []string{s.origin() + ": " + countOf(s.triggers)}
	list := func(kind string, texts []string) {
		for _, text := range texts {
			lines = append(lines, "  "+kind+": "+text)
		}
	}
	doubts := slices.Clone(s.doubts)
	for _, d := range s.triggers {
		for _, doubt := range d.doubts {
			doubts.addf("%s", doubt)
		}
	}
	list("disabled", doubts)
	list("not converted", s.gaps)
	list("note", s.notes)
	if needless := slices.Concat(s.needless, s.unread()); len(needless) > 0 {
		lines = append(lines, "  needless: "+strings.Join(needless, ", "))
	}
	return lines
}

// verdict says whether a file can be deleted, and otherwise which of its steps must stay.
func (s *source) verdict() []string {
	switch {
	case s.Err != nil:
		return []string{s.failure()}
	case len(s.steps) == 0 && len(s.events) > 0:
		return []string{s.Path + " is not converted. It reacts to " + strings.Join(s.events, ", ") + "."}
	case len(s.steps) == 0 && s.mayChangeItems():
		return []string{s.Path + " is not converted. It may change issues or pull requests."}
	case len(s.steps) == 0, !s.IsWorkflow:
		return nil
	}
	lines := []string{s.Path + " can be deleted:"}
	if len(s.otherSteps) > 0 || slices.ContainsFunc(s.steps, (*step).mustStay) {
		lines = []string{s.Path + " must stay:"}
	}
	for _, converted := range s.steps {
		fate := "can go " + cmp.Or(converted.lastDuty, "after `triggerd apply`")
		if converted.mustStay() {
			fate = "must stay, for the reasons above"
		}
		lines = append(lines, fmt.Sprintf("  %s (line %d) %s.", converted.action.name, converted.yaml.line, fate))
	}
	for _, other := range s.otherSteps {
		lines = append(lines, "  "+other+" must stay: it is not converted.")
	}
	return lines
}

// mayChangeItems reports whether a workflow asks for the permission to change issues or pull requests.
func (s *source) mayChangeItems() bool {
	asks := func(n *node) bool {
		permissions := n.get("permissions")
		return permissions.get(issues.scope).text() == "write" || permissions.get(pulls.scope).text() == "write"
	}
	return asks(s.root) || slices.ContainsFunc(s.root.get("jobs").fields(), asks)
}
