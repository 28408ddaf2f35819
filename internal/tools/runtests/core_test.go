package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
)

// runsOf returns "PACKAGE" for each package that a scope tests, or "PACKAGE -race" for a run with the race detector.
func runsOf(t *testing.T, scope string) (runs []string) {
	t.Helper()
	r := runner{options: options{scope: scope, cores: 2}, out: t.Output()}
	for _, s := range r.selected() {
		packages, err := r.list(t.Context(), s)
		require.NoError(t, err)
		for _, pkg := range packages {
			if slices.Contains(s.flags, "-race") {
				pkg += " -race"
			} else {
				require.Empty(t, s.run, "the step %s leaves out tests", s.name)
			}
			runs = append(runs, pkg)
		}
	}
	return runs
}

func TestScopes_TheCoreAndTheRestTestEachPackageOnce(t *testing.T) {
	inputs.GoSources(t)
	t.Chdir(inputs.Root)
	core := runsOf(t, scopeCore)
	rest := runsOf(t, scopeRest)
	all := runsOf(t, scopeAll)
	require.ElementsMatch(t, all, slices.Concat(core, rest))

	listed, err := probe(t.Context(), "go", "list", "-find", "./...")
	require.NoError(t, err)
	isSoakPart := func(pkg string) bool { return strings.HasPrefix(pkg, module+"/internal/testing/models/") }
	want := append(slices.DeleteFunc(strings.Fields(listed), isSoakPart), module+"/internal/tools/wholepath")
	isRace := func(run string) bool { return strings.HasSuffix(run, " -race") }
	require.True(t, slices.ContainsFunc(rest, isRace))
	require.ElementsMatch(t, want, slices.DeleteFunc(all, isRace))
}

// testsOfTheCore returns the names of the tests that `make test` runs. The tests of the stores' contract and the
// engine's scenarios are methods, outside test files.
func testsOfTheCore(t *testing.T) map[string]bool {
	t.Helper()
	names := make(map[string]bool)
	declaration := regexp.MustCompile(`(?m)^func (?:\(.*?\) )?(Test\w+)\(.*\n((?:\t.*\n){0,2})`)
	for _, pkg := range runsOf(t, scopeCore) {
		files, err := filepath.Glob(filepath.Join(step{}.relative(pkg), "*.go"))
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			if strings.HasPrefix(string(text), "//go:build soak") {
				continue
			}
			for _, m := range declaration.FindAllStringSubmatch(string(text), -1) {
				if !strings.Contains(m[2], "tier.Soak(") {
					names[m[1]] = true
				}
			}
		}
	}
	return names
}

func TestScopes_TheCoreTestsItsGuarantees(t *testing.T) {
	const lastOfW = 14
	inputs.GoSources(t)
	t.Chdir(inputs.Root)
	inCore := testsOfTheCore(t)
	table, err := os.ReadFile("docs/dev/guarantee-tests.md")
	require.NoError(t, err)
	rows := regexp.MustCompile(`(?m)^\| \[([AERTW])(\d+)\].*`).FindAllStringSubmatch(string(table), -1)
	require.Greater(t, len(rows), 70)
	testName := regexp.MustCompile(`Test\w+`)
	for _, row := range rows {
		number, err := strconv.Atoi(row[2])
		require.NoError(t, err)
		if row[1] == "W" && number > lastOfW {
			continue
		}
		tested := slices.ContainsFunc(testName.FindAllString(row[0], -1), func(name string) bool { return inCore[name] })
		require.True(t, tested, "`make test` runs no test of %s%d: add one, or add its package to corePackages", row[1], number)
	}
}

// A test calls these helpers for a browser, a sandbox or a program that `make test` doesn't install.
func TestScopes_TheCoreNeedsNoOtherProgram(t *testing.T) {
	inputs.GoSources(t)
	t.Chdir(inputs.Root)
	otherNeed := regexp.MustCompile(`tier\.Needs\(|chaos\.Build\(|/internal/testing/(browser|sandboxtest)"`)
	for _, pkg := range runsOf(t, scopeCore) {
		files, err := filepath.Glob(filepath.Join(step{}.relative(pkg), "*.go"))
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			if !strings.HasPrefix(string(text), "//go:build soak") {
				require.Empty(t, otherNeed.FindString(string(text)), "move that test of %s to a package outside corePackages", file)
			}
		}
	}
}

func TestNeedsOf(t *testing.T) {
	t.Parallel()
	for o, want := range map[options]needs{
		{}: coreNeeds,
		{step: "core", packages: "./pkg/boardmongo", tests: "TestStore"}:   coreNeeds,
		{packages: "./pkg/trigger/engine/... " + module + "/pkg/boardmem"}: coreNeeds,

		{packages: "./pkg/server/..."}:              allNeeds,
		{packages: "./pkg/triggers"}:                allNeeds,
		{packages: "./pkg/boardmem ./internal/cli"}: allNeeds,
		{step: "core", packages: "./internal/cli"}:  allNeeds,
		{step: "race", packages: "./pkg/boardmem"}:  allNeeds,
		{step: "suites"}:                            allNeeds,
		{tests: "TestStore"}:                        allNeeds,
		{scope: scopeRest}:                          allNeeds,
		{scope: scopeAll}:                           allNeeds,
	} {
		require.Equal(t, want, needsOf(o.selected()), "%+v", o)
	}
}

func TestSurvey_TheCoreUsesNoAptAndNoBrowser(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "apt-get"), []byte("#!/bin/sh\n"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "sudo"), []byte("#!/bin/sh\n"), 0o700))
	t.Chdir(dir) // without the scripts, every program counts as missing
	t.Setenv("PATH", dir)
	t.Setenv(envMongoURI, "")
	t.Setenv(envBrowser, "/no/chrome")

	all, err := survey(t.Context(), allNeeds)
	require.NoError(t, err)
	require.NotEmpty(t, newPlan(all).packages)
	require.Contains(t, strings.Join(all.obstacles, " "), envBrowser)

	core, err := survey(t.Context(), coreNeeds)
	require.NoError(t, err)
	require.Empty(t, newPlan(core).packages)
	require.Equal(t, named("git"), core.missing)
	require.NotContains(t, strings.Join(core.obstacles, " "), envBrowser)
}
