package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// shellCall matches a call of triggerd at the start of a shell command, and captures the rest of the line.
	shellCall  = regexp.MustCompile(`(?m)(?:^\s*|\$ |\$\(|[|&;] |\w=\S* )(?:bin/)?triggerd (.*)$`)
	shellToken = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'")])+|\)`)
)

// words splits the arguments of a shell command, up to a comment, an operator or a redirection.
func words(line string) (args []string) {
	for _, word := range shellToken.FindAllString(line, -1) {
		if strings.ContainsAny(word[:1], "#&|<>);") || strings.HasPrefix(word, "2>") {
			break
		}
		args = append(args, strings.Trim(word, `'"`))
	}
	return args
}

// parse parses a command line that must be valid.
func parse(t *testing.T, args []string) (*cli, *kong.Context) {
	t.Helper()
	var c cli
	parser, err := newParser(&c, args)
	require.NoError(t, err)
	ctx, err := parser.Parse(args)
	require.NoError(t, err, args)
	return &c, ctx
}

// sampleRunnerFile stands for the .git/triggerd.yaml of a reader who has run `triggerd init`.
const sampleRunnerFile = "bots/testdata/runner.yaml"

// parseCall parses a complete command line, including required flags and the types of values.
func parseCall(parser *kong.Kong, args []string) error {
	command, err := findCommand(parser.Model.Node, args)
	if err != nil {
		return err
	}
	if input.FlagNamed(command, "config") != nil && !slices.Contains(args, "--bot") {
		args = slices.Insert(args, 2, "--config", sampleRunnerFile)
	}
	for _, flag := range slices.Concat(command.AllFlags(false)...) {
		flag.Set = false // kong remembers the flags of earlier calls
		// The reader has set these two as variables.
		switch {
		case flag.Name == "tenant" && !slices.Contains(args, "--all-tenants"): // that flag overrides only the variable
			args = append(args, "--tenant", "home")
		case flag.Name == "mongo-uri" && flag.Required:
			args = append(args, "--mongo-uri", nobody)
		}
	}
	ctx, err := parser.Parse(args)
	if err != nil {
		return err
	}
	if err := applyAliases(ctx); err != nil {
		return err
	}
	if action, ok := ctx.Selected().Target.Addr().Interface().(interface{ CheckAct() error }); ok {
		return action.CheckAct()
	}
	return nil
}

// findCommand returns the command that args name, and checks that it has their flags. Arguments may be
// missing or placeholders, as they are in prose.
func findCommand(node *kong.Node, args []string) (*kong.Node, error) {
	for _, arg := range args {
		switch {
		case arg == "help" || strings.ContainsAny(arg[:min(1, len(arg))], "…[") || arg == strings.ToUpper(arg):
		case strings.HasPrefix(arg, "-"):
			name, _, _ := strings.Cut(arg, "=")
			if !slices.ContainsFunc(slices.Concat(node.AllFlags(false)...), func(flag *kong.Flag) bool {
				if flag.Tag.Negatable != "" && name == "--no-"+flag.Name {
					return true
				}
				return name == "--"+flag.Name || name == "-"+string(flag.Short) || slices.Contains(flag.Aliases, strings.TrimLeft(name, "-"))
			}) {
				return nil, fmt.Errorf("unknown flag %s", name)
			}
		case len(node.Children) > 0:
			i := slices.IndexFunc(node.Children, func(child *kong.Node) bool {
				return child.Name == arg || slices.Contains(child.Aliases, arg)
			})
			if i < 0 {
				return nil, fmt.Errorf("unknown command %s", arg)
			}
			node = node.Children[i]
		}
	}
	return node, nil
}

// Every command in a shell block parses, and every command named in prose exists with its flags.
func TestDocsCommandsParse(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	parser, err := newParser(&cli{}, nil)
	require.NoError(t, err)
	for _, invalid := range []string{"tokens create --role bot --bot me", "launches redo", "launches retry --everything"} {
		require.Error(t, parseCall(parser, words(invalid)), invalid)
	}

	var wrong []string
	calls := 0
	for _, page := range manual.Pages(t) {
		for _, block := range page.Blocks {
			if !slices.Contains([]string{"sh", "bash", "shell", "console"}, block.Language) {
				continue
			}
			for _, match := range shellCall.FindAllStringSubmatch(strings.ReplaceAll(block.Text, "\\\n", " "), -1) {
				calls++
				if err := parseCall(parser, words(match[1])); err != nil {
					wrong = append(wrong, fmt.Sprintf("%s: triggerd %s: %v", page.Path, match[1], err))
				}
			}
		}
		for _, span := range page.Spans {
			if args, ok := strings.CutPrefix(span, "triggerd "); ok {
				if _, err := findCommand(parser.Model.Node, words(args)); err != nil {
					wrong = append(wrong, fmt.Sprintf("%s: %s: %v", page.Path, span, err))
				}
			}
		}
	}
	require.Greater(t, calls, 50)
	require.Empty(t, strings.Join(wrong, "\n"))
}

// The reference names each command, each flag and each variable.
func TestDocsHaveEachCommandAndFlag(t *testing.T) {
	t.Parallel()
	reference := manual.Read(t, "docs/reference/configuration.md").Text + manual.Read(t, "docs/reference/cli.md").Text
	parser, err := newParser(&cli{}, nil)
	require.NoError(t, err)
	var missing []string
	for _, leaf := range parser.Model.Leaves(true) {
		wanted := []string{"- `triggerd " + commandNames(leaf)}
		for _, flag := range leaf.Flags {
			wanted = append(wanted, "--"+flag.Name)
			for _, env := range flag.Envs {
				wanted = append(wanted, "`"+env+"`")
			}
		}
		missing = append(missing, slices.DeleteFunc(wanted, func(text string) bool { return strings.Contains(reference, text) })...)
	}
	require.Empty(t, missing)
}

func TestDocsHaveEachEventKind(t *testing.T) {
	t.Parallel()
	spans := manual.Read(t, "docs/reference/events.md").Spans
	for _, kind := range slices.Concat(tracker.Kinds(), tracker.NoticeKinds(), trigger.EffectKinds()) {
		require.Contains(t, spans, string(kind))
	}
}
