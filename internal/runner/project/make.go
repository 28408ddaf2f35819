package project

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	makeRule       = lazyregexp.MustCompile(`^([^\s:=#][^:=#]*)::?([^:=;#][^=;#]*)?(?:;(.*)|#.*)?$`)
	makeAssignment = lazyregexp.MustCompile(`^(?:export\s+)?(\w+)\s*[:?]*=\s*([^#]*)`)
	// makeReference matches a variable or a function that contains no other.
	makeReference = lazyregexp.MustCompile(`\$\([^()]*\)|\$\{[^{}]*\}`)
	makeMessage   = lazyregexp.MustCompile(`^(info|warning|error|eval)\s`)
	// downloads matches a call that fetches a tool, possibly from a host that the sandbox refuses.
	downloads = words(`curl|wget|go install`)
)

// makeMaxNesting is how deeply variables are expanded.
const makeMaxNesting = 4

// makefile is what a Makefile shows without being run: even `make -n` executes its shell functions.
type makefile struct {
	variables              map[string]string
	prerequisites, recipes map[string][]string
}

func parseMakefile(text string) makefile {
	m := makefile{
		variables:     map[string]string{"MAKE": "make", "CC": "cc", "CXX": "c++"},
		prerequisites: make(map[string][]string),
		recipes:       make(map[string][]string),
	}
	var targets []string
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\\\n", " "), "\n") {
		if strings.HasPrefix(line, "\t") {
			for _, target := range targets {
				m.recipes[target] = append(m.recipes[target], line)
			}
		} else if match := makeAssignment.FindStringSubmatch(line); match != nil {
			m.variables[match[1]] = strings.TrimSpace(match[2])
		} else if match := makeRule.FindStringSubmatch(line); match != nil {
			targets = strings.Fields(match[1])
			for _, target := range targets {
				m.prerequisites[target] = append(m.prerequisites[target], strings.Fields(match[2])...)
				m.recipes[target] = append(m.recipes[target], match[3])
			}
		}
	}
	return m
}

// expand turns a line of a recipe into a shell script. What only make can evaluate becomes a variable of the shell.
func (m makefile) expand(line string) string {
	const dollar = "\x00"
	line = strings.ReplaceAll(line, "$$", dollar)
	room := 64 << 10 // variables may refer to themselves
	for range makeMaxNesting {
		line = makeReference.ReplaceAllStringFunc(line, func(reference string) string {
			name := reference[2 : len(reference)-1]
			value, known := m.variables[name]
			room -= len(value)
			if room > 0 && (known || makeMessage.MatchString(name)) {
				return value
			}
			return "$_"
		})
	}
	line = makeReference.ReplaceAllStringFunc(line, func(string) string { return "$_" })
	return strings.NewReplacer(dollar, "$", "$<", "$_").Replace(strings.TrimLeft(line, "\t @+-"))
}

// calls returns what a target runs, and adds the targets that it reaches to seen.
func (m makefile) calls(target string, seen map[string]bool) (calls []call) {
	if seen[target] {
		return nil
	}
	seen[target] = true
	others := slices.Clone(m.prerequisites[target])
	for _, line := range m.recipes[target] {
		for _, c := range callsOf(m.expand(line)) {
			calls = append(calls, c)
			if c[0] == "make" {
				others = append(others, c[1:]...)
			}
		}
	}
	for _, other := range others {
		calls = append(calls, m.calls(other, seen)...)
	}
	return calls
}

// withMake returns the commands with the Makefile's targets for tests and linting.
func (s *survey) withMake(c commands) commands {
	m := parseMakefile(s.read("GNUmakefile", "makefile", "Makefile"))
	covered := make(map[string]bool)
	switch {
	case c.test == "":
		names := append(slices.Clone(testNames), "check") // GNU's name for the tests
		c.test = s.makeTarget(m, names, covered, func([]call) string { return "" })
	case c.complete:
		covered["check"] = true // it usually repeats the tests
	default:
		c.test = cmp.Or(s.makeTarget(m, testNames, covered, s.obstacle), c.test)
	}
	for _, names := range lintNames {
		c.lint = chain(c.lint, s.makeTarget(m, names, covered, s.lintObstacle))
	}
	return c
}

// obstacle returns why a target that the check can do without is unlikely to pass; "" if there is no reason.
func (s *survey) obstacle(calls []call) string {
	switch {
	case anyMatches(calls, needsService):
		return "needs Docker or a browser"
	case anyMatches(calls, downloads):
		return "downloads its tools"
	}
	return s.lack(calls)
}

// lintObstacle also rejects a linter that can't be identified, since it may be missing or rewrite files.
func (s *survey) lintObstacle(calls []call) string {
	if slices.ContainsFunc(calls, func(c call) bool { return strings.HasPrefix(c[0], "$") }) {
		return "has a command that only make can evaluate"
	}
	return s.obstacle(calls)
}

// makeTarget returns the command for the first usable one of the targets; "" if there is none, or the check covers it.
func (s *survey) makeTarget(m makefile, names []string, covered map[string]bool, obstacle func([]call) string) string {
	for _, name := range names {
		if covered[name] {
			return ""
		}
		if m.recipes[name] == nil {
			continue
		}
		calls := m.calls(name, make(map[string]bool))
		reason := cmp.Or(flawOf(name, calls), obstacle(calls))
		if reason == "" {
			s.noteServices(calls)
			s.need(m.calls(name, covered)...)
			return "make " + name
		}
		s.noteLeftOut("make "+name, reason)
	}
	return ""
}
