package project

import (
	"os/exec"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/shellword"
)

// call is a program and its arguments.
type call []string

func (c call) String() string { return strings.Join(c, " ") }

// inDir returns a command that runs another in a directory of the checkout.
func inDir(dir, command string) string {
	return "(cd " + shellword.Quote("./"+dir) + " && " + command + ")"
}

// callsOf returns the simple commands of a shell script, without running or expanding anything.
func callsOf(script string) (calls []call) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return []call{append(call{"$SHELL"}, strings.Fields(script)...)}
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		if expr, ok := node.(*syntax.CallExpr); ok && len(expr.Args) > 0 {
			var c call
			for _, word := range expr.Args {
				c = append(c, strings.Trim(script[word.Pos().Offset():word.End().Offset()], `"'`))
			}
			calls = append(calls, c)
		}
		return true
	})
	return calls
}

const (
	rewrites = "rewrites files"
	watches  = "waits for changes or for a person"
)

// words returns a pattern for whole words of a call.
func words(pattern string) *lazyregexp.Regexp {
	return lazyregexp.MustCompile(`(?:^|[\s/])(?:` + pattern + `)(?:\s|$)`)
}

var (
	// verifies matches the flags with which a formatter only reports.
	verifies = words(`--check|--check-only|--diff|--dry-run|--list-different|-c|-d|-l|-diff`)
	// flaws are the calls that don't belong in a check.
	flaws = []struct {
		pattern, unless *lazyregexp.Regexp
		reason          string
	}{
		{words(`--(fix|write|apply|apply-unsafe|in-place|updateSnapshot|update-snapshots)(=true)?`), nil, rewrites},
		{words(`(prettier|gofmt|gofumpt|goimports|shfmt)( .*)? -w|clang-format( .*)? -i|(jest|vitest)( .*)? (-u|--update)`), nil, rewrites},
		{words(`(go|cargo|deno|dprint|golangci-lint) fmt|go mod tidy|ruff format|black|isort|oxfmt|gts fix|lint-staged|pre-commit run`), words(`install|--check\S*|--?diff|-c`), rewrites},
		{words(`vue-cli-service lint`), words(`--no-fix`), rewrites},
		{words(`--watch(All)?(=true)?|--ui|nodemon|cypress open|vitest (watch|dev)|(tsc|mocha|ava|vitest)( .*)? -w`), words(`--watch(All)? false`), watches},
		{words(`ng test`), words(`--no-watch|--watch[= ]false`), watches},
	}
	builtins = strings.Fields(": . [ break cd command continue echo eval exec exit false hash popd printf pushd read return set source test trap true type ulimit umask unset wait")
)

// flawOf returns why the calls of a script or a target don't belong in a check; "" if they do.
func flawOf(name string, calls []call) string {
	for _, c := range calls {
		for _, flaw := range flaws {
			excused := c[0] == "echo" || (flaw.unless != nil && flaw.unless.MatchString(c.String()))
			if flaw.pattern.MatchString(c.String()) && !excused {
				return flaw.reason
			}
		}
	}
	if name == "format" && !anyMatches(calls, verifies) && !anyMatches(calls, words("biome")) { // Biome writes only with a flag
		return rewrites
	}
	return ""
}

func anyMatches(calls []call, pattern *lazyregexp.Regexp) bool {
	return slices.ContainsFunc(calls, func(c call) bool { return c[0] != "echo" && pattern.MatchString(c.String()) })
}

// missing reports whether a program is neither on this machine nor installed by the set-up. Paths and variables
// are not judged.
func (s *survey) missing(program string) bool {
	if strings.ContainsAny(program, "/$`") || slices.Contains(builtins, program) || slices.Contains(s.provided, program) {
		return false
	}
	_, err := exec.LookPath(program)
	return err != nil
}

// lack returns the reason why calls can't run on this machine; "" if their programs are there.
func (s *survey) lack(calls []call) string {
	for _, c := range calls {
		if s.missing(c[0]) {
			return "needs " + c[0] + ", which is not installed"
		}
	}
	return ""
}

// need tells the user about the programs of proposed calls that are missing.
func (s *survey) need(calls ...call) {
	for _, c := range calls {
		if s.missing(c[0]) {
			s.note("The commands need %s, which is not installed. Install it before the dry run.", c[0])
		}
	}
}

func (s *survey) noteServices(calls []call) {
	if anyMatches(calls, needsService) {
		s.note("The check needs Docker or a browser, which `setup` does not provide.")
	}
}

var needsService = words(`docker|docker-compose|playwright test|cypress run|karma start`)

func (s *survey) noteLeftOut(command, reason string) {
	s.note("The check leaves out `%s`, because it %s.", command, reason)
}
