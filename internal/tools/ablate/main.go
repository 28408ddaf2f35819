// Command ablate takes the guards of internal/tools/ablate/guards.md out of the code, one at a time, and runs the
// tests that are named for each of them. At least one has to fail. Arguments choose guarantees, tests or packages.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "ablate:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, names []string) error {
	guards, err := readTable(".")
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.ContainsFunc(guards, func(g *guard) bool { return g.isNamed(name) }) {
			return fmt.Errorf("%s has no guard of %q", tablePath, name)
		}
	}
	if len(names) > 0 {
		guards = slices.DeleteFunc(guards, func(g *guard) bool { return !slices.ContainsFunc(names, g.isNamed) })
	}
	temp, err := os.MkdirTemp("", "ablate")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temp) }()
	overlay, err := writeOverlay(temp, guards)
	if err != nil {
		return err
	}
	programs := make(map[string]*program) // by their package
	for _, g := range guards {
		if programs[g.dir] == nil {
			programs[g.dir] = &program{dir: g.dir, overlay: overlay, path: filepath.Join(temp, strconv.Itoa(len(programs)))}
		}
		programs[g.dir].guards = append(programs[g.dir].guards, g)
	}
	bad := 0
	for n, g := range guards {
		p := programs[g.dir]
		if g == p.guards[0] {
			if err := p.build(ctx); err != nil {
				return err
			}
		}
		began := time.Now()
		failed, err := p.without(ctx, g, n)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		result := "red: " + strings.Join(failed, ", ")
		if err != nil {
			bad++
			result = err.Error()
		}
		fmt.Printf("%-75s %5.1fs  %s\n", g, time.Since(began).Seconds(), result)
	}
	if bad > 0 {
		return fmt.Errorf("without %d of %d guards, no test failed as it should", bad, len(guards))
	}
	fmt.Printf("%d guards: without each of them a test fails.\n", len(guards))
	return nil
}

// isNamed reports whether the name is the guard's guarantee, one of its tests, or their package.
func (g *guard) isNamed(name string) bool {
	return name == g.guarantee || slices.Contains(g.tests, name) || filepath.Clean(name) == g.dir
}

// program has the tests of a package, and can run them without one of its guards.
type program struct {
	dir    string
	guards []*guard
	// path is that of the test binary, and overlay that of the file for `go build -overlay`.
	path, overlay string
}

// build builds the program. It returns an error unless all tests exist, and pass with all guards in
// place.
func (p *program) build(ctx context.Context) error {
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-overlay", p.overlay, "-o", p.path, "./"+p.dir) //nolint:gosec // from the table
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the tests of %s: %w\n%s", p.dir, err, out)
	}
	var tests []string
	for _, g := range p.guards {
		tests = append(tests, g.tests...)
	}
	out, err := p.run(ctx, tests)
	if err != nil {
		return fmt.Errorf("the tests of %s fail with all guards in place: %w\n%s", p.dir, err, out)
	}
	for _, name := range tests {
		if !strings.Contains(out, "--- PASS: "+name+" (") {
			return fmt.Errorf("%s has no test %s that passes", p.dir, name)
		}
	}
	return nil
}

// writeOverlay writes the files with switches for `go build -overlay`. The working tree stays as it is.
// All programs have all switches, so that they share their compiled packages.
func writeOverlay(temp string, guards []*guard) (path string, err error) {
	files, err := withSwitches(".", guards)
	if err != nil {
		return "", err
	}
	files[deadlinePath], err = withShortDeadline()
	if err != nil {
		return "", err
	}
	replace := make(map[string]string)
	for name, text := range files {
		at, err := filepath.Abs(name)
		if err != nil {
			return "", err
		}
		replace[at] = filepath.Join(temp, strings.ReplaceAll(name, "/", "_"))
		if err := os.WriteFile(replace[at], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path = filepath.Join(temp, "overlay.json")
	return path, os.WriteFile(path, list, 0o600)
}

const deadlinePath = "internal/testing/wait/wait.go"

var deadline = regexp.MustCompile(`(?m)^const Deadline = .*$`)

// withShortDeadline returns the file of the tests' deadline with a shorter one. Without their guard,
// many tests fail by waiting until then.
func withShortDeadline() (string, error) {
	text, err := os.ReadFile(deadlinePath)
	if err != nil {
		return "", err
	}
	if !deadline.Match(text) {
		return "", fmt.Errorf("%s does not declare Deadline", deadlinePath)
	}
	return deadline.ReplaceAllString(string(text), "const Deadline = 45 * time.Second"), nil
}

// run runs some tests and returns their output.
func (p *program) run(ctx context.Context, tests []string, env ...string) (string, error) {
	names := make([]string, len(tests))
	for i, name := range tests {
		names[i] = "^" + strings.ReplaceAll(name, "/", "$/^") + "$"
	}
	test := exec.CommandContext(ctx, p.path, "-test.v", "-test.timeout=20m", "-test.run", strings.Join(names, "|")) //nolint:gosec // from the table
	env = append(env, "GOFLAGS="+os.Getenv("GOFLAGS")+" -overlay="+p.overlay)                                       // some tests build triggerd

	// `make test` has to notice a missing guard. A guard can be an index, so no database comes from an earlier process.
	env = append(env, tier.EnvVariants+"=", testdb.EnvDisposable+"=")
	test.Dir, test.Env = p.dir, append(os.Environ(), env...)
	out, err := test.CombinedOutput()
	return string(out), err
}

var failures = regexp.MustCompile(`(?m)^\s*--- FAIL: (\S+)`)

// without returns those of a guard's tests that fail without it. n is the number of its switch.
func (p *program) without(ctx context.Context, g *guard, n int) (failed []string, err error) {
	out, err := p.run(ctx, g.tests, ablateEnv+"="+strconv.Itoa(n))
	if err == nil {
		return nil, errors.New("NO TEST FAILS: write one that needs the guard, or remove it")
	}
	for _, m := range failures.FindAllStringSubmatch(out, -1) {
		if slices.Contains(g.tests, m[1]) {
			failed = append(failed, m[1])
		}
	}
	// A crash or a timeout would hide whether the tests can tell.
	if at := strings.Index(out, "\npanic: "); at >= 0 || len(failed) == 0 {
		return nil, fmt.Errorf("THE TESTS GIVE NO ANSWER: %w\n%.3000s", err, out[max(0, at):])
	}
	return failed, nil
}
