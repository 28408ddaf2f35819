package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
)

// Report returns the lines that say what the maintainer must do, and then what became of each step.
func (r *Result) Report() []string {
	lines := r.toDo()
	steps := r.steps()
	for _, s := range steps {
		lines = append(lines, s.report()...)
		lines = append(lines, "")
	}
	total := "Wrote " + countOf(r.triggers) + " for " + r.target.subject() + "."
	if len(steps) == 0 && !r.Failed() {
		total += fmt.Sprintf(" Only %s, %s and %s are converted.", staleAction.name, labelerAction.name, lockAction.name)
	}
	return slices.Concat(lines, r.otherWorkflows(), []string{total})
}

func (r *Result) steps() (steps []*step) {
	for _, src := range r.sources {
		steps = append(steps, src.steps...)
	}
	return steps
}

// subject names the repository, or counts several.
func (t Target) subject() string {
	if len(t.Repositories) == 1 {
		return t.Repositories[0]
	}
	return fmt.Sprintf("%d repositories", len(t.Repositories))
}

// toDo returns the maintainer's tasks, in the order in which they are due.
func (r *Result) toDo() (lines []string) {
	number := 0
	task := func(title string, details func(*source) []string) {
		var all []string
		for _, src := range r.sources {
			all = append(all, details(src)...)
		}
		if len(all) > 0 {
			number++
			lines = append(lines, fmt.Sprintf("%d. %s:", number, title))
			lines = append(lines, all...)
		}
	}
	task("Fix these files, and convert again", (*source).failure)
	task("Review the triggers of these steps", (*source).review)
	task("Check that these workflows don't undo triggerd's comments and labels, which start them", (*source).warning)
	task("Stop the converted steps before you run `triggerd apply`", (*source).verdict)
	if number == 0 {
		return nil
	}
	return slices.Concat([]string{"To do:"}, lines, []string{""})
}

func countOf(triggers []*draft) string {
	text := wording.Plural(len(triggers), "trigger")
	if disabled := countDisabled(triggers); disabled > 0 {
		text += fmt.Sprintf(" (%d disabled)", disabled)
	}
	return text
}

func (r remarks) prefixed(prefix string) (lines []string) {
	for _, text := range r {
		lines = append(lines, prefix+text)
	}
	return lines
}

// review returns the remarks on a file's steps that need a decision.
func (s *source) review() (lines []string) {
	for _, converted := range s.steps {
		doubts := slices.Clone(converted.doubts)
		for _, d := range converted.triggers {
			for _, doubt := range d.doubts {
				doubts.addf("%s", doubt)
			}
		}
		found := slices.Concat(
			doubts.prefixed("    disabled: "),
			converted.gaps.prefixed("    not converted: "),
			converted.omissions.prefixed("    check: "),
			converted.tasks.prefixed("    check: "),
		)
		if len(found) > 0 {
			lines = append(lines, "  "+converted.origin()+":")
			lines = append(lines, found...)
		}
	}
	return lines
}

// report returns the remarks on a step that need no decision.
func (s *step) report() []string {
	lines := append([]string{s.origin() + ": " + countOf(s.triggers)}, s.notes.prefixed("  note: ")...)
	if needless := slices.Concat(s.needless, s.unread()); len(needless) > 0 {
		lines = append(lines, "  needless: "+strings.Join(needless, ", "))
	}
	return lines
}

func (s *source) mustStay() bool {
	return len(s.otherSteps) > 0 || slices.ContainsFunc(s.steps, (*step).mustStay)
}

// warning names a workflow that stays, and that triggerd's writes start. Those of a job's token start no workflow.
func (s *source) warning() []string {
	if events := s.reactions(); len(events) > 0 && s.mustStay() {
		return []string{"  " + s.Path + " reacts to " + strings.Join(events, ", ") + "."}
	}
	return nil
}

// verdict says whether a workflow with converted steps can be deleted, and otherwise which of its steps must stay.
func (s *source) verdict() []string {
	if len(s.steps) == 0 || !s.IsWorkflow {
		return nil
	}
	lines := []string{"  " + s.Path + " can be deleted:"}
	if s.mustStay() {
		lines = []string{"  " + s.Path + " must stay:"}
	}
	for _, converted := range s.steps {
		lines = append(lines, fmt.Sprintf("    %s (line %d) %s.", converted.action.name, converted.yaml.line, converted.fate()))
	}
	for _, other := range s.otherSteps {
		lines = append(lines, "    "+other+" must stay: it is not converted.")
	}
	return lines
}

func (s *step) fate() string {
	acts := len(s.triggers) > countDisabled(s.triggers)
	switch {
	case s.mustStay() && acts:
		return "must stay, for the reasons above. Don't let it and a trigger do the same work"
	case s.mustStay():
		return "must stay, for the reasons above"
	case s.action == lockAction && acts:
		return "can go, if you connect with --import-closed"
	}
	return "can go"
}

// otherWorkflows names the housekeeping that is not converted, and counts the workflows that the report doesn't name.
func (r *Result) otherWorkflows() (lines []string) {
	ordinary := 0
	for _, src := range r.sources {
		isNamed := src.Err != nil || len(src.steps) > 0 || src.warning() != nil
		if isNamed || !src.IsWorkflow {
			continue
		}
		if reason := src.housekeeping(); reason != "" {
			lines = append(lines, src.Path+" is not converted. "+reason)
		} else {
			ordinary++
		}
	}
	if ordinary > 0 {
		lines = append(lines, "Found nothing to convert in "+wording.Plural(ordinary, "other workflow")+".")
	}
	return lines
}
