package convert

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A step acts only in the repositories for which its `if` holds, and only on the subjects that its token may change.

// ifs returns the `if` of the step's job and its own, where they exist.
func (s *step) ifs() []*node {
	return slices.DeleteFunc([]*node{s.job.get("if"), s.yaml.get("if")}, (*node).isEmpty)
}

// sortBy divides the step's repositories by the result of an `if` for an event.
func (s *step) sortBy(test *node, eventName string) (holds, fails, depends []string) {
	expression := scan(test.text())
	for _, repository := range s.repositories {
		switch result := s.decide(factsOf(repository).during(s.workflow, eventName), expression); {
		case result.isAlways():
			holds = append(holds, repository)
		case result.isNever():
			fails = append(fails, repository)
		default:
			depends = append(depends, repository)
		}
	}
	return holds, fails, depends
}

// decide evaluates an `if` for each of the step's types. The result is undecided unless they agree.
func (s *step) decide(known facts, test exprsource.Expr) condition {
	if len(s.types) == 0 {
		return known.decide(test)
	}
	results := each(s.types, func(eventType string) condition {
		known[factAction] = stringValue(eventType)
		return known.decide(test)
	})
	if allOf(results...).isAlways() || anyOf(results...).isNever() {
		return results[0]
	}
	return undecided
}

// skips reports whether an `if` is false for an event in all repositories.
func (s *step) skips(eventName string) bool {
	return slices.ContainsFunc(s.ifs(), func(test *node) bool {
		_, fails, _ := s.sortBy(test, eventName)
		return len(fails) == len(s.repositories)
	})
}

// checkIfs keeps the repositories in which the step certainly runs for an event. Without any, it disables the triggers.
func (s *step) checkIfs(eventName string) {
	for _, test := range s.ifs() {
		text := quoted(test.text())
		if strings.Contains(bare(test.text()), ".event.repository.fork") {
			s.notes.addf("if: %s is evaluated for a repository that is no fork.", text)
		}
		holds, fails, depends := s.sortBy(test, eventName)
		switch {
		case len(fails) == len(s.repositories):
			s.doubts.addf("if: %s is false for the event %s in %s.", text, eventName, strings.Join(fails, ", "))
			continue
		case len(holds) == 0:
			s.doubts.addf("if: %s is not translated.", text)
			s.repositories = depends
		case len(depends) > 0:
			s.gaps.addf("if: %s is not translated for %s, where the triggers don't act.", text, strings.Join(depends, ", "))
			s.repositories = holds
		default:
			s.repositories = holds
		}
		if len(fails) > 0 {
			s.omissions.addf("The triggers leave out %s, where if: %s is false.", strings.Join(fails, ", "), text)
		}
	}
}

// jobToken matches the expressions for the token that `permissions` restricts.
var jobToken = lazyregexp.MustCompile(`^(secrets\W+(github|gitea|forgejo)_token|(github|gitea|forgejo|forge)\W+token)\W*$`)

// isOwnToken reports whether an input may name another token than the job's. That one is never empty, so it ends a chain of ||.
func isOwnToken(input string) bool {
	first, _, _ := strings.Cut(bare(input), "||")
	return first != "" && !jobToken.MatchString(first)
}

// mayWrite reports whether the step's token has a permission. Without `permissions`, the repository's settings
// decide, which presumably let the step work.
func (s *step) mayWrite(scope string) bool {
	permissions := cmp.Or(s.job.get("permissions"), s.workflow.get("permissions"))
	switch {
	case s.hasOwnToken:
		return true
	case permissions.isMapping():
		return permissions.get(scope).text() == "write"
	}
	return permissions.text() != "read-all"
}

// keepPermitted removes the subjects from a draft that the step may not change.
func (s *step) keepPermitted(d *draft) {
	for _, about := range []subject{issues, pulls} {
		if d.covers(about) && !s.mayWrite(about.scope) {
			s.omissions.addf("The triggers leave out %s, because the job lacks the permission %s: write.", about.plural, about.scope)
			d.leaveOut(about)
		}
	}
}

func (d *draft) covers(about subject) bool {
	return d.spec.On.Cards == trigger.CardsAll || d.spec.On.Cards == about.cards
}

// leaveOut removes a subject that the draft covers.
func (d *draft) leaveOut(about subject) {
	switch {
	case d.spec.On.Cards == about.cards:
		d.when = never
	case about == issues:
		d.spec.On.Cards = pulls.cards
	default:
		d.spec.On.Cards = issues.cards
	}
}
