package bots

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// configFlag gives `bots run` and `bots shell` the flags of a runnerFile.
type configFlag struct {
	Config string `env:"-" help:"A YAML file with flags of \"bots run\", instead of the clone's .git/triggerd.yaml. Flags override it." placeholder:"FILE"`

	// file has the settings that are in effect, and notes what to print about it.
	file  runnerFile
	notes []string
}

var errNoBot = errors.New("missing flags: --bot=BOT. Or run this in a clone whose .git/triggerd.yaml names the bot: `triggerd init` writes that file")

// workerKeys say what works on a launch, and exclude each other.
var workerKeys = []string{"agent", "exec", "forward"}

// dependentKeys have a meaning only while one of the needed keys is on. A row may need the keys of earlier ones.
var dependentKeys = []struct{ keys, needed []string }{
	{[]string{"allow", "permissions", "model"}, []string{"agent"}},
	{[]string{"secret-file"}, []string{"forward"}},
	{[]string{"worktree", "pull-request", "sandbox"}, []string{"agent", "exec"}},
	{[]string{"base", "setup", "check", "clean-check", "branch-prefix"}, []string{"agent", "pull-request"}},
	{[]string{"repository"}, []string{"agent", "pull-request", "worktree", "sandbox"}},
	{[]string{"forge-url", "signoff", "request-review", "rewrite"}, []string{"pull-request"}},
	{[]string{"check-timeout"}, []string{"check"}},
	{[]string{"sandbox-host", "sandbox-read", "sandbox-env"}, []string{"sandbox"}},
}

// typedFlags are those of the command line.
type typedFlags map[string]typedFlag

type typedFlag struct {
	given, on bool
	text      string
}

func typedFlagsOf(parsed *kong.Context) typedFlags {
	typed := make(typedFlags)
	for _, p := range parsed.Path {
		if p.Flag != nil {
			value := parsed.Value(p)
			typed[p.Flag.Name] = typedFlag{given: true, on: !value.IsZero(), text: fmt.Sprint(value)}
		}
	}
	return typed
}

// BeforeResolve implements kong's hook: it adds the file's flags, and those that others imply.
func (c *botRunCmd) BeforeResolve(parsed *kong.Context) (err error) {
	typed := typedFlagsOf(parsed)
	var file runnerFile
	if typed["config"].given || !typed["bot"].given {
		if file, err = typed.readFile(); err != nil {
			return err
		}
	}
	c.Sandbox = file.isOn("sandbox", typed)
	if file.path != "" {
		c.dropUnusedKeys(file, typed)
	}
	c.CleanCheck = file.isOn("clean-check", typed)
	c.use(parsed, file, typed)
	return nil
}

// dropUnusedKeys removes the file's keys that don't apply, and notes what is in effect.
func (c *botRunCmd) dropUnusedKeys(file runnerFile, typed typedFlags) {
	c.notes = []string{"Using " + file.path + "."}
	if unused := file.unusedKeys(typed); len(unused) > 0 {
		c.notes = append(c.notes, "These of its keys don't apply: "+strings.Join(unused, ", ")+".")
		for _, key := range unused {
			delete(file.settings, key)
		}
	}
	if !c.Sandbox {
		c.notes = append(c.notes, "There is no sandbox: commands can reach all that your user can.")
	}
}

// BeforeResolve implements kong's hook: it adds the file's flags, unless they are another bot's.
func (c *botShellCmd) BeforeResolve(parsed *kong.Context) error {
	typed := typedFlagsOf(parsed)
	file, err := typed.readFile()
	if err != nil {
		return err
	}
	if typed["config"].given || !typed["bot"].given || file.isFor(typed["bot"].text) {
		c.use(parsed, file, typed)
	}
	return nil
}

func (c *configFlag) use(parsed *kong.Context, file runnerFile, typed typedFlags) {
	for key := range typed {
		delete(file.settings, key)
	}
	c.file = file
	parsed.AddResolver(kong.ResolverFunc(file.resolve))
}

// ConfigNotes returns what to print about the file before the command runs.
func (c *configFlag) ConfigNotes() []string { return c.notes }

// LocateInConfig adds the file and line to an error about a flag that the file has set.
func (c *configFlag) LocateInConfig(err error) error { return c.file.locate(err) }

// readFile reads the file of --config, or else the clone's. Without either, the result is empty.
func (typed typedFlags) readFile() (file runnerFile, err error) {
	top, path, noClone := findRunnerFile(context.Background())
	switch config := typed["config"]; {
	case config.given:
		if file, err = readRunnerFile(config.text); errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("--config: %w", err)
		}
	case noClone == nil:
		if file, err = readCloneFile(path); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	file.anchorPaths(top)
	return file, err
}

// anchorPaths makes paths independent of the directory in which the command starts, and expands the home directory.
func (f runnerFile) anchorPaths(top string) {
	for _, key := range []string{"token-file", "secret-file", "sandbox-read"} {
		paths := f.settings[key].values
		for i, path := range paths {
			first, rest, _ := strings.Cut(path, "/")
			if slices.Contains([]string{"~", "$HOME", "${HOME}"}, first) {
				paths[i] = filepath.Join(os.Getenv("HOME"), rest)
			} else if path != "" && !filepath.IsAbs(path) {
				paths[i] = filepath.Join(top, path)
			}
		}
	}
}

func (f runnerFile) isFor(bot string) bool {
	return !f.has("bot") || strings.EqualFold(tracker.NameOf(f.text("bot")), tracker.NameOf(bot))
}

// isOn reports whether a flag, or else its key, has a value that turns it on. An agent implies the sandbox, which
// also confines a command that replaces the file's agent. A check implies a clean one.
func (f runnerFile) isOn(key string, typed typedFlags) bool {
	switch {
	case typed[key].given:
		return typed[key].on
	case key == "sandbox" && typed["forward"].on:
		return false
	case key == "sandbox" && !f.has(key):
		return typed["agent"].on || f.text("agent") != ""
	case key == "clean-check" && !f.has(key):
		return f.isOn("check", typed)
	case slices.Contains([]string{"sandbox", "clean-check", "pull-request", "worktree"}, key):
		return f.text(key) == "true"
	}
	return f.text(key) != ""
}

// unusedKeys returns the keys that belong to something that was replaced or turned off. A key whose prerequisite was
// merely forgotten is not among them, and so remains an error.
func (f runnerFile) unusedKeys(typed typedFlags) (unused []string) {
	drop := func(keys ...string) {
		for _, key := range keys {
			if f.has(key) && !typed[key].given && !slices.Contains(unused, key) {
				unused = append(unused, key)
			}
		}
	}
	if slices.ContainsFunc(workerKeys, func(key string) bool { return typed[key].given }) {
		drop(workerKeys...)
	}
	if agent := typed["agent"]; agent.given && f.has("agent") && !strings.EqualFold(agent.text, f.text("agent")) {
		drop("model")
	}
	isDecided := func(key string) bool { return f.has(key) || typed[key].given || (key == "sandbox" && f.has("agent")) }
	isOn := func(key string) bool { return f.isOn(key, typed) && !slices.Contains(unused, key) }
	for _, row := range dependentKeys {
		if slices.ContainsFunc(row.needed, isDecided) && !slices.ContainsFunc(row.needed, isOn) {
			drop(row.keys...)
		}
	}
	return unused
}

// resolve is a kong.ResolverFunc.
func (f runnerFile) resolve(_ *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	if !f.has(flag.Name) {
		return nil, nil
	}
	values := f.settings[flag.Name].values
	switch flag.Target.Interface().(type) {
	case input.Names:
		return kong.JoinEscaped(values, ','), nil
	case []string:
		var list []any
		for _, value := range values {
			list = append(list, value)
		}
		return list, nil
	}
	return f.text(flag.Name), nil
}
