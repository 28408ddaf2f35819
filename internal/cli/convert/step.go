package convert

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// step is one use of an action, and what became of it.
type step struct {
	action  *action
	version version
	// assumed is set if the workflow doesn't name the version.
	assumed bool
	path    string
	// yaml, job and workflow are nil for a labeler's file without a workflow.
	yaml, job, workflow *node
	// values has each input of the version. given names those in the workflow, and read those that the translation used.
	values map[string]string
	given  []string
	read   map[string]bool

	// repositories are those in which the step runs.
	repositories []string
	// types are those of the event that is being translated, as far as they can fire a trigger.
	types []string
	// hasOwnToken is set if the job's permissions don't restrict the step.
	hasOwnToken bool

	triggers []*draft
	needless []string
	// doubts disable all triggers of the step. gaps are other reasons to keep the step, and notes are differences.
	doubts, gaps, notes remarks
	// omissions say where neither the step nor its triggers act. tasks are other things for the maintainer to check.
	omissions, tasks remarks
}

// remarks are sentences for a person.
type remarks []string

const remarksMax = 200

func (r *remarks) addf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if len(*r) >= remarksMax {
		text = "Further remarks are left out."
	}
	if !slices.Contains(*r, text) {
		*r = append(*r, text)
	}
}

// quoted returns a text of a file for a message.
func quoted(text string) string { return strconv.Quote(tracker.Clip(text, 200)) }

func (c *converter) newStep(a *action, path, ref, comment string) *step {
	v, known := parseVersion(ref, comment)
	if !known {
		v = version{a.newest[0], floating, floating}
	}
	return &step{
		action: a, version: v, assumed: !known, path: path, repositories: c.target.Repositories,
		values: a.defaults(v), read: make(map[string]bool),
	}
}

// origin names the step in comments and in the report.
func (s *step) origin() string {
	if s.yaml == nil {
		return s.path + ", " + s.action.name
	}
	return fmt.Sprintf("%s:%d, %s %s", s.path, s.yaml.line, s.action.name, s.version)
}

// takeInputs reads `with`, and replaces the expressions whose values are known.
func (s *step) takeInputs(known facts) error {
	with := s.yaml.get("with")
	if !with.isEmpty() && !with.isMapping() {
		return with.errorf("with must be a mapping of inputs")
	}
	for _, field := range with.fields() {
		name := strings.ToLower(field.key)
		_, exists := s.values[name]
		mayBeNew := s.action.newest.before(s.version) && !s.action.everHad(name)
		switch {
		case !field.isScalar():
			return field.errorf("the input %s must be a string, a number or a boolean", quoted(name))
		case slices.Contains(s.action.needless, name):
			s.needless = append(s.needless, name)
			if strings.HasSuffix(name, "-token") {
				s.hasOwnToken = isOwnToken(known.substitute(field.text()))
			}
		case exists:
			s.values[name] = strings.TrimSpace(known.substitute(field.text()))
			s.given = append(s.given, name)
		case s.assumed || mayBeNew:
			s.doubts.addf("The input %s is not translated: %s lacks it, but the step may run another release.", quoted(name), s.action.newest)
		default:
			s.notes.addf("The action ignores the input %s, which %s does not have. So do the triggers.", quoted(name), s.version)
		}
	}
	return nil
}

// value returns an input, which may contain ${{ … }}. It is empty if the version lacks the input.
func (s *step) value(name string) string {
	s.read[name] = true
	return s.values[name]
}

// unread returns the given inputs that made no difference, such as those for pull requests in a step that skips them.
func (s *step) unread() []string {
	return slices.DeleteFunc(slices.Clone(s.given), func(name string) bool { return s.read[name] })
}

// mustStay reports whether the triggers leave a part of the step's work undone.
func (s *step) mustStay() bool {
	return len(s.doubts)+len(s.gaps) > 0 || countDisabled(s.triggers) > 0
}
