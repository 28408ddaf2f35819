package convert

import (
	"regexp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

var pullEventNames = []string{"pull_request_target", "pull_request"}

// pullEvents returns the condition on a pull_request.pushed under which a step runs.
func (s *step) pullEvents() condition {
	names := slices.DeleteFunc(slices.Clone(pullEventNames), func(name string) bool { return event(s.workflow, name) == nil })
	if running := slices.DeleteFunc(slices.Clone(names), s.skips); len(running) > 0 {
		names = running
	}
	var tests []condition
	for _, name := range names {
		on := event(s.workflow, name)
		types := s.narrowTypes(name, on.get("types").texts())
		s.checkIfs(name)
		tests = append(tests, allOf(s.pushResults(types), s.baseBranches(on)))
		for _, field := range on.fields() {
			if !slices.Contains([]string{"types", "branches", "branches-ignore"}, field.key) {
				s.doubts.addf("The filter %s of the event %s is not translated.", quoted(field.key), name)
			}
		}
	}
	if len(tests) == 0 {
		s.doubts.addf("The workflow runs for neither pull_request_target nor pull_request.")
		return always
	}
	return anyOf(tests...)
}

// narrowTypes sets s.types to the pushes for which the step may run. It returns the event's listed types, without a push
// that an `if` excludes.
func (s *step) narrowTypes(eventName string, listed []string) []string {
	pushes := slices.DeleteFunc([]string{"opened", "synchronize"}, func(push string) bool {
		return len(listed) > 0 && !slices.Contains(listed, push)
	})
	running := slices.DeleteFunc(slices.Clone(pushes), func(push string) bool {
		s.types = []string{push}
		return s.skips(eventName)
	})
	s.types = running
	if len(running) == 0 || len(running) == len(pushes) {
		return listed
	}
	others := slices.DeleteFunc(slices.Clone(listed), func(name string) bool { return slices.Contains(pushes, name) })
	return slices.Concat(running, others)
}

// pushResults translates an event's types.
func (s *step) pushResults(types []string) condition {
	opens := len(types) == 0 || slices.Contains(types, "opened")
	pushes := len(types) == 0 || slices.Contains(types, "synchronize")
	result := tracker.PushNewHead
	switch {
	case opens && pushes:
		s.notes.addf("Labels change when a pull request is opened, gets a commit or gets another base branch, also from a fork. Reopening changes none.")
		return always
	case opens:
		result = tracker.PushOpened
	case !pushes:
		s.doubts.addf("The workflow runs only for the types %s, but the triggers would run for each push.", quoted(strings.Join(types, ", ")))
		return always
	}
	if len(types) > 1 {
		s.notes.addf("Of the types %s, only opened and synchronize can fire a trigger.", quoted(strings.Join(types, ", ")))
	}
	return comparison("event.notice.result == " + exprsource.Quote(result))
}

// baseBranches translates an event's branches and branches-ignore.
func (s *step) baseBranches(on *node) condition {
	included := always
	if filters := on.get("branches").texts(); len(filters) > 0 {
		included = s.branchFilters(filters)
	}
	return allOf(included, not(s.branchFilters(on.get("branches-ignore").texts())))
}

// branchFilters translates a list in which the last matching filter decides.
func (s *step) branchFilters(filters []string) condition {
	const filtersMax = 50
	if len(filters) > filtersMax {
		s.doubts.addf("Only the first %d filters for branches are translated.", filtersMax)
		filters = filters[:filtersMax]
	}
	test := never
	for _, filter := range filters {
		if excluded, isNegated := strings.CutPrefix(filter, "!"); isNegated {
			test = allOf(test, not(baseMatches(excluded)))
		} else {
			test = anyOf(test, baseMatches(filter))
		}
	}
	return test
}

var filterToken = lazyregexp.MustCompile(`\*\*?|\[[\w-]+\]|\\?.`)

// baseMatches translates a workflow's filter, in which ? and + repeat the character before them.
func baseMatches(filter string) condition {
	const base = "card.pull_request.base"
	if !strings.ContainsAny(filter, `*?+[\`) {
		return comparison(base + " == " + exprsource.Quote(filter))
	}
	pattern := filterToken.ReplaceAllStringFunc(filter, func(token string) string {
		switch {
		case token == "**":
			return ".*"
		case token == "*":
			return "[^/]*"
		case token == "?", token == "+", token[0] == '[':
			return token
		}
		return regexp.QuoteMeta(strings.TrimPrefix(token, `\`))
	})
	return matchesRegexp(base, "^"+pattern+"$")
}
