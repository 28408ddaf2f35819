package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

// This file has the other ways to type a command: the habits of gh's users.
// Help and completion show only the current names.

// commandAliases has the other names of every command with a name, or of one group's.
var commandAliases = map[string][]string{
	"boards":      {"board"},
	"bots":        {"bot"},
	"cards":       {"card", "issue", "issues"},
	"connections": {"connection"},
	"events":      {"event"},
	"launches":    {"launch"},
	"projections": {"projection"},
	"runs":        {"run"},
	"tenants":     {"tenant"},
	"tokens":      {"token"},
	"triggers":    {"trigger"},

	"ls":      {"list"},
	"show":    {"view", "get"},
	"create":  {"new", "add"},
	"edit":    {"update"},
	"delete":  {"rm", "remove"},
	"revoke":  {"rm", "remove", "delete"},
	"discard": {"cancel"},
	"release": {"approve"},
	"log":     {"logs"},
	"logs":    {"log"},

	"runs stop": {"cancel"},
}

// flagAliases has the other names of flags. One letter is a short flag.
var flagAliases = map[string][]string{
	"assignee":  {"a"},
	"body":      {"b"},
	"body-file": {"F"},
	"label":     {"l"},
	"column":    {"columns"},
	"text":      {"search"},
	"limit":     {"L"},
	"state":     {"status", "s"},
	"title":     {"t"},
}

// commandNames returns what people type after "triggerd" for a command.
func commandNames(command *kong.Node) string {
	if command.Parent == nil {
		return ""
	}
	return strings.TrimSpace(commandNames(command.Parent) + " " + command.Name)
}

// eachCommand calls f for all commands below a node.
func eachCommand(node *kong.Node, f func(*kong.Node)) {
	for _, child := range node.Children {
		f(child)
		eachCommand(child, f)
	}
}

// addAliases adds the aliases, and --json wherever there is --output.
func addAliases(k *kong.Kong) error {
	extra, err := kong.New(&struct {
		JSON bool `name:"json" help:"Short for -o json."`
	}{}, kong.NoDefaultHelp())
	if err != nil {
		return err
	}
	eachCommand(k.Model.Node, func(command *kong.Node) {
		if command.Aliases = commandAliases[command.Name]; command.Aliases == nil {
			command.Aliases = commandAliases[commandNames(command)]
		}
		for _, f := range command.Flags {
			f.Aliases = append(f.Aliases, flagAliases[f.Name]...)
		}
		if at := slices.Index(command.Flags, input.FlagNamed(command, "output")); at >= 0 {
			command.Flags = slices.Insert(command.Flags, at+1, extra.Model.Flags[0])
		}
	})
	return nil
}

// printHelp prints kong's help without the aliases of commands.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	eachCommand(ctx.Model.Node, func(command *kong.Node) {
		command.Aliases = nil
	})
	return kong.DefaultHelpPrinter(options, ctx)
}

// applyAliases completes a parsed command line. It applies --json, and gives an argument with the
// tag `twin` and the flag of the same name one value: either is required, unless the tag names a file that exists.
func applyAliases(ctx *kong.Context) error {
	command := ctx.Selected()
	typed := func(v *kong.Value) bool {
		return slices.ContainsFunc(ctx.Path, func(p *kong.Path) bool { return p.Positional == v || p.Flag != nil && p.Flag.Value == v })
	}
	if short, output := input.FlagNamed(command, "json"), input.FlagNamed(command, "output"); output != nil && short.Target.Bool() {
		output.Target.SetString("json")
	}
	for _, arg := range command.Positional {
		switch flag := input.FlagNamed(command, arg.Name); {
		case !arg.Tag.Has("twin"):
		case typed(arg) && typed(flag.Value):
			return exit.UsageError{Err: fmt.Errorf("pass either <%s> or --%[1]s", arg.Name)}
		case typed(arg):
			flag.Target.Set(arg.Target)
		case flag.Set:
			arg.Target.Set(flag.Target)
		case isFile(arg.Tag.Get("twin")):
			arg.Target.SetString(arg.Tag.Get("twin"))
		default:
			return exit.UsageError{Err: fmt.Errorf("expected <%s> or --%[1]s", arg.Name)}
		}
	}
	return nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
