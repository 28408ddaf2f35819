// Package project proposes how to set up and test a checkout, and what a sandbox has to allow for that.
//
// It only reads the checkout. Package managers are asked for their settings in another directory, because a
// project's files can make them run its code.
package project

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Proposal has values for the flags of `bots run`. None contains a credential.
type Proposal struct {
	Setup, Check     string
	Hosts, Read, Env []string
	// Notes are sentences about what the user should verify or add.
	Notes []string
}

// kinds are the kinds of projects. A checkout can be several.
var kinds = []struct {
	files []string
	// registries runs before commands, and only for a sandbox.
	registries func(*survey, context.Context)
	commands   func(*survey) (setup, check string)
}{
	{[]string{"go.mod"}, (*survey).goRegistries, (*survey).goCommands},
	{[]string{"package.json"}, (*survey).nodeRegistries, (*survey).nodeCommands},
	{pythonFiles, (*survey).pythonRegistries, (*survey).pythonCommands},
	{[]string{"Cargo.toml"}, (*survey).cargoRegistries, (*survey).cargoCommands},
}

// survey is the state of Inspect.
type survey struct {
	Proposal
	// dir is the checkout, and scratch the directory in which package managers run.
	dir, scratch string
	// scopeFlags name the user's registries for npm's scopes, which no variable can.
	scopeFlags string
	// activate is a command that has to precede the check.
	activate string
}

var testTarget = lazyregexp.MustCompile(`(?m)^([\w.-]+ +)*test( +[\w.-]+)* *::?([^:=]|$)`)

// Inspect returns the proposal for the checkout in dir. Unless it is for a sandbox, it has only the commands.
func Inspect(ctx context.Context, dir string, sandbox bool) Proposal {
	s := &survey{dir: dir}
	var err error
	if s.scratch, err = os.MkdirTemp("", "triggerd-init"); err != nil {
		s.note("The settings of package managers were not read: %s.", err)
		sandbox = false
	}
	defer func() { _ = os.RemoveAll(s.scratch) }()
	for _, kind := range kinds {
		if !s.has(kind.files...) {
			continue
		}
		if sandbox {
			kind.registries(s, ctx)
		}
		setup, check := kind.commands(s)
		s.Setup = chain(s.Setup, setup)
		s.Check = chain(s.Check, check)
	}
	if testTarget.MatchString(s.read("GNUmakefile", "makefile", "Makefile")) {
		s.Check = "make test"
	}
	if s.Check != "" {
		s.Check = chain(s.activate, s.Check)
	}
	return s.Proposal
}

func chain(commands ...string) string {
	return strings.Join(slices.DeleteFunc(commands, func(command string) bool { return command == "" }), " && ")
}

// has reports whether the checkout has one of the files.
func (s *survey) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(s.dir, name))
		return err == nil
	})
}

// read returns the joined texts of files of the checkout.
func (s *survey) read(names ...string) string {
	var texts []string
	for _, name := range names {
		texts = append(texts, readText(filepath.Join(s.dir, name)))
	}
	return strings.Join(texts, "\n")
}

const fileMaxBytes = 8 << 20

// readText returns the beginning of a regular file; "" for anything else.
func readText(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { //nolint:gosec // a file of the user's checkout or home
		return ""
	}
	f, err := os.Open(path) //nolint:gosec // as above
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	data, _ := io.ReadAll(io.LimitReader(f, fileMaxBytes))
	return strings.ReplaceAll(strings.TrimPrefix(string(data), "\ufeff"), "\r\n", "\n")
}
