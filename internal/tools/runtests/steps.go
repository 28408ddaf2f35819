package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	module      = "github.com/triggerd/triggerd"
	envVariants = "TRIGGERD_TEST_VARIANTS"
)

// The scopes of a run that no variable narrows.
const (
	scopeCore = ""     // make test
	scopeRest = "rest" // make test-rest
	scopeAll  = "all"  // make test-all
)

// options are the variables of `make test`, and what it has found out about the machine.
type options struct {
	scope, step, packages, tests, jitter, cache, variants string

	cores     int
	toolsID   string // changes with the programs that tests run
	sourcesID string // changes with the code that tests build
	self      string // the path of this program, if it wraps the test binaries and the linker
}

// step is one run of `go test`.
type step struct {
	name, about string
	dir         string // of its module, if that is not the repository's root
	packages    []string
	except      func(pkg string) bool // reports the packages that are left out
	run         string                // selects tests
	flags       []string
	env         []string
	// database starts MongoDB for the step, and binary builds triggerd for it.
	database, binary bool
	compilesC        bool
	// partOf names the step whose packages this step shares with others.
	partOf string
}

// The tests whose subject is concurrency run with the race detector. `make soak` runs more of them with it.
const (
	raceSubjects = `(E1|E2|W1|W2|W4|W10|Streams)_`
	raceTests    = `^Test` + raceSubjects + `|^Test(Embedded|FileStore)$/^Test` + raceSubjects + `|^Test(StartStop|StopWaits|Loop|Preclaims|NoWrite)`
)

// outsideSuites matches the packages of the step browser, and the models, which `make soak` runs.
var outsideSuites = regexp.MustCompile(`/internal/testing/(e2e/pages|models/)`).MatchString

// steps returns suites, and then the steps of a whole run. Most tests wait much of the time, so more of them run at once than
// there are cores. The upper bounds protect the one database, and the memory that browsers need.
func steps(cores int) []step {
	packagesAtOnce := strconv.Itoa(min(cores+2, 12))
	testsAtOnce := strconv.Itoa(min(2*cores, 16))
	browsersAtOnce := strconv.Itoa(min(cores+1, 8))
	suitesAtOnce := []string{"-p", packagesAtOnce, "-parallel", testsAtOnce}
	return []step{{
		name:     "suites", // only for a narrowed run, because the next two steps have the same packages
		about:    "all packages, with MongoDB",
		packages: []string{"./..."},
		except:   outsideSuites,
		flags:    suitesAtOnce,
		database: true,
		binary:   true,
	}, {
		name:     "core",
		about:    "the engine, both stores, the API and an application's path, with MongoDB",
		partOf:   "suites",
		packages: corePackages,
		flags:    suitesAtOnce,
		database: true,
	}, {
		name:     "rest",
		about:    "all other packages, with MongoDB",
		partOf:   "suites",
		packages: []string{"./..."},
		except:   func(pkg string) bool { return outsideSuites(pkg) || isCore(pkg) },
		flags:    suitesAtOnce,
		database: true,
		binary:   true,
	}, {
		name:     "browser", // by itself, because a browser keeps the processors busy
		about:    "the web UI in Chromium",
		packages: []string{"./internal/testing/e2e/pages/..."},
		flags:    []string{"-parallel", browsersAtOnce},
		database: true,
		binary:   true,
	}, {
		name:     "wholepath",
		about:    "the benchmark's own module",
		dir:      "internal/tools/wholepath",
		packages: []string{"."},
	}, {
		name:  "race",
		about: "the concurrency tests, with the race detector",
		packages: []string{
			"./internal/testing/enginetest", "./internal/base/loop", "./internal/base/startstop", "./internal/engine/stream", "./pkg/boardmem",
			"./pkg/trigger/board", "./pkg/trigger/engine", "./internal/engine/admission",
		},
		run:       raceTests,
		flags:     []string{"-race", "-gcflags=all=-l -dwarf=false", "-parallel", testsAtOnce},
		env:       []string{"CGO_ENABLED=1"},
		compilesC: true,
	}}
}

var wholeNumber = regexp.MustCompile(`^[0-9]+$`)

func (o options) check() error {
	if !slices.Contains([]string{scopeCore, scopeRest, scopeAll}, o.scope) {
		return fmt.Errorf("-scope: %q has no meaning; give %s or %s, or leave it out", o.scope, scopeRest, scopeAll)
	}
	if len(o.selected()) == 0 {
		var names []string
		for _, s := range steps(o.cores) {
			names = append(names, s.name)
		}
		return fmt.Errorf("STEP: there is no step %q; the steps are %s", o.step, strings.Join(names, ", "))
	}
	if o.jitter != "" && !wholeNumber.MatchString(o.jitter) {
		return fmt.Errorf("JITTER: %q is no seed; give a whole number", o.jitter)
	}
	if o.cache != "" && o.cache != "off" {
		return fmt.Errorf("CACHE: %q has no meaning; give off, or leave it out", o.cache)
	}
	if o.variants != "" && o.variants != "all" {
		return fmt.Errorf("VARIANTS: %q has no meaning; give all, or leave it out", o.variants)
	}
	return nil
}

// ofScope returns the steps of a run that no variable narrows.
func (o options) ofScope() []step {
	whole := steps(o.cores)[1:]
	switch o.scope {
	case scopeCore:
		return whole[:1]
	case scopeRest:
		return whole[1:]
	}
	return whole
}

// selected returns the steps to run, narrowed to the chosen packages and tests. These may be outside the scope.
func (o options) selected() []step {
	all := steps(o.cores)
	name := o.step
	if name == "" && (o.packages != "" || o.tests != "") {
		name = all[0].name
	}
	if name == "" {
		return o.ofScope()
	}
	at := slices.IndexFunc(all, func(s step) bool { return s.name == name })
	if at < 0 {
		return nil
	}
	s := all[at]
	if o.packages != "" {
		s.packages = strings.Fields(o.packages)
		s.except = nil
		s.about = o.packages
		s.binary = s.database && needsOf([]step{s}) == allNeeds // no test of the core runs triggerd
	}
	if o.tests != "" {
		s.run = runPattern(o.tests)
		s.flags = append(s.flags, "-v") // shows whether each name exists
	}
	return []step{s}
}

// runPattern returns the pattern of -run for exactly the named tests and subtests.
func runPattern(names string) string {
	var patterns []string
	for name := range strings.FieldsSeq(names) {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}

// command returns the command that runs a step's packages.
func (o options) command(s step, packages []string) []string {
	var args []string
	if s.database {
		args = append(args, testdbPath, "-port", testdbPort)
	}
	// The timeout only ends a package that hangs, so it is far longer than a slow or busy machine needs.
	args = append(args, "go", "test", "-vet=off", "-timeout", "60m")
	if o.cache == "off" || o.tests != "" { // a person who names a test wants it to run
		args = append(args, "-count=1")
	} else {
		// The pattern skips no test. It is part of the cache's key, which otherwise knows no program outside the repository,
		// and no variable that is read before the first test.
		args = append(args, "-skip", "tools-"+o.toolsID+o.variants)
	}
	if o.self != "" {
		args = append(args, "-exec", `"`+o.self+`" `+meterCommand, "-toolexec", `"`+o.self+`" `+toolCommand)
	}
	if s.run != "" {
		args = append(args, "-run", s.run)
	}
	return slices.Concat(args, s.flags, packages)
}

// testEnv returns the variables for the tests of all steps.
func (o options) testEnv() []string {
	env := []string{envSources + "=" + o.sourcesID}
	if o.variants == "all" || o.tests != "" { // a person who names a test wants it to run
		env = append(env, envVariants+"=all")
	}
	return env
}

// goFlags returns GOFLAGS for all that a run builds, given those of the Makefile.
func (o options) goFlags(base string) string {
	flags := base + " -buildvcs=false" // otherwise each commit would change the binary, and rerun its tests
	if o.jitter != "" {
		flags += " '-ldflags=-w -X " + module + "/internal/base/loop.lagSeed=" + o.jitter + "'"
	}
	return strings.TrimSpace(flags)
}
