package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// result is the outcome of a step.
type result struct {
	step  step
	err   error
	took  time.Duration
	cpu   time.Duration // of all its processes
	costs []cost

	finished, tested, cached int // packages; tested ones have passed at least one test
	failures                 []failure
	started                  []string // tests and subtests, which go test names only with -v
	failedTests              []string // of the package whose output is being read
}

// failure is a package that failed. It has no tests if it did not compile, crashed or timed out.
type failure struct {
	pkg   string
	tests []string
}

// record reads a line of go test's output.
func (r *result) record(line string) {
	fields := strings.Fields(line)
	switch {
	case len(fields) < 2:
	case strings.HasPrefix(line, "=== RUN "):
		r.started = append(r.started, fields[len(fields)-1])
	case strings.HasPrefix(line, "--- FAIL: "): // the lines of subtests are indented
		r.failedTests = append(r.failedTests, fields[2])
	case strings.HasPrefix(line, "FAIL\t"):
		r.finished++
		r.failures = append(r.failures, failure{pkg: fields[1], tests: r.failedTests})
		r.failedTests = nil
	case strings.HasPrefix(line, "?   \t"):
		r.finished++
	case strings.HasPrefix(line, "ok  \t"):
		r.finished++
		if !strings.Contains(line, "[no tests to run]") {
			r.tested++
		}
		if slices.Contains(fields, "(cached)") {
			r.cached++
		}
	}
}

func (r *result) progress(packages []string, elapsed time.Duration) string {
	text := fmt.Sprintf("-- %s: %d of %d packages after %s", r.step.name, r.finished, len(packages), elapsed.Round(time.Second))
	if r.finished < len(packages) {
		text += ", waiting for " + r.step.relative(packages[r.finished])
	}
	return text
}

// relative returns the path of a package from the step's directory.
func (s step) relative(pkg string) string {
	if rest, ours := strings.CutPrefix(pkg, path.Join(module, s.dir)); ours {
		return "." + rest
	}
	return pkg
}

func allPassed(results []result) bool {
	return !slices.ContainsFunc(results, func(r result) bool { return r.err != nil })
}

// summary returns a line for each step, and the command that repeats each failure.
func summary(o options, results []result) string {
	var text strings.Builder
	var repeats []string
	text.WriteString("\n== summary\n")
	for _, r := range results {
		outcome := "passed"
		stoppedWithoutFailure := errors.Is(r.err, errInterrupted) && len(r.failures) == 0
		if stoppedWithoutFailure {
			outcome = "stopped"
		} else if r.err != nil {
			outcome = "FAILED"
			repeats = append(repeats, o.repeats(r)...)
		}
		fmt.Fprintf(&text, "%-10s %-7s %7s   packages: %d", r.step.name, outcome, r.took.Round(time.Second), r.finished)
		if r.cached > 0 {
			fmt.Fprintf(&text, ", from the cache: %d", r.cached)
		}
		if len(r.failures) > 0 {
			fmt.Fprintf(&text, ", failed: %d", len(r.failures))
		}
		text.WriteString("\n")
	}
	if len(repeats) > 0 {
		text.WriteString("\nTo repeat each failure:\n\n    " + strings.Join(repeats, "\n    ") + "\n\n")
	}
	return text.String()
}

// repeats returns a command for each failed package of a step, or the step's own command if it failed in another way.
func (o options) repeats(r result) (commands []string) {
	o.step = r.step.name
	if len(r.failures) == 0 {
		return []string{o.commandLine()}
	}
	for _, f := range r.failures {
		o.packages = r.step.relative(f.pkg)
		o.tests = strings.Join(f.tests, " ")
		commands = append(commands, o.commandLine())
	}
	return commands
}

func (o options) commandLine() string {
	words := []string{"make", "test"}
	add := func(name, value string) {
		if strings.Contains(value, " ") {
			value = "'" + value + "'"
		}
		if value != "" {
			words = append(words, name+"="+value)
		}
	}
	add("STEP", o.step)
	add("VARIANTS", o.variants)
	add("JITTER", o.jitter)
	add("PACKAGES", o.packages)
	add("TESTS", o.tests)
	return strings.Join(words, " ")
}
