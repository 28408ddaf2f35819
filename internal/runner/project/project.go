// Package project proposes how to set up and test a checkout, and what a sandbox has to allow for that.
//
// It only reads the checkout. Package managers are asked for their settings in another directory, because a
// project's files can make them run its code.
package project

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// Proposal has values for the flags of `bots run`. None contains a credential.
type Proposal struct {
	Setup, Check     string
	Hosts, Read, Env []string
	// CI are lines that show the commands of the project's CI.
	CI []string
	// Notes are sentences about what the user should verify or add.
	Notes []string
}

// commands are the parts of a proposal, in the order in which they run.
type commands struct {
	setup, build, lint, test string
	// complete says that test reaches tests that a Makefile's target often misses, so the target does not replace it.
	complete bool
}

func (c commands) and(other commands) commands {
	severalSuites := c.test != "" && other.test != ""
	return commands{
		setup:    chain(c.setup, other.setup),
		build:    chain(c.build, other.build),
		lint:     chain(c.lint, other.lint),
		test:     chain(c.test, other.test),
		complete: c.complete || other.complete || severalSuites,
	}
}

// survey is the state of Inspect.
type survey struct {
	Proposal
	// dir is the checkout, and scratch the directory in which package managers run.
	dir, scratch string
	// files are the project's own, and ignored the files and directories that git ignores.
	files   []string
	ignored map[string]bool
	// scopeFlags name the user's registries for npm's scopes, which no variable can.
	scopeFlags string
	// activate is a command that has to precede the check, and provided are the programs that it adds to the PATH.
	activate string
	provided []string
	// uncovered are the directories of projects that the check does not reach.
	uncovered []string
}

// Inspect returns the proposal for the checkout in dir. Unless it is for a sandbox, it has no hosts, paths or variables.
func Inspect(ctx context.Context, dir string, sandbox bool) Proposal {
	s := &survey{dir: dir}
	var err error
	if s.scratch, err = os.MkdirTemp("", "triggerd-init"); err != nil {
		s.note("The settings of package managers were not read: %s.", err)
		sandbox = false
	}
	defer func() { _ = os.RemoveAll(s.scratch) }()
	s.list(ctx)
	var all commands
	for _, kind := range kinds {
		switch {
		case s.has(kind.unless...):
		case s.has(kind.files...):
			if sandbox {
				kind.registries(s, ctx)
			}
			all = all.and(kind.commands(s))
		default:
			s.uncovered = append(s.uncovered, s.nested(kind.files...)...)
		}
	}
	all = s.withMake(all)
	s.Setup = all.setup
	if check := chain(all.build, all.lint, all.test); check != "" {
		s.Check = chain(s.activate, check)
	}
	if s.Check != "" && all.test == "" {
		s.note("The check runs no tests. Add your command for them to `check`.")
	}
	s.need(callsOf(chain(s.Setup, s.Check))...)
	s.noteUnknownTools()
	s.noteUncovered()
	s.noteEnvFiles(sandbox)
	s.CI = s.describeCI()
	return s.Proposal
}

func chain(commands ...string) string {
	return strings.Join(slices.DeleteFunc(commands, func(command string) bool { return command == "" }), " && ")
}

func (s *survey) note(format string, args ...any) {
	addOnce(&s.Notes, redact.OneLine(fmt.Sprintf(format, args...)))
}
