package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAliases_SelectTheSameCommand(t *testing.T) {
	t.Parallel()
	for line, command := range map[string]string{
		"trigger ls":            "triggers ls",
		"launch cancel 12/ship": "launches discard",
		"run cancel work-1":     "runs stop",
		"issue view work-1 -w":  "cards show",
		"connection list -L 5":  "connections ls",
		"token rm ci":           "tokens revoke",
	} {
		_, ctx := parse(t, strings.Fields(line))
		require.Equal(t, command, commandNames(ctx.Selected()), line)
	}
}

func TestAliases_AreUnambiguous(t *testing.T) {
	t.Parallel()
	parser, err := newParser(new(cli), nil)
	require.NoError(t, err)
	check := func(node *kong.Node) {
		var names []string
		for _, child := range node.Children {
			names = append(append(names, child.Name), child.Aliases...)
		}
		for _, f := range node.Flags {
			for _, name := range append([]string{f.Name, string(f.Short)}, f.Aliases...) {
				if name != "\x00" {
					names = append(names, "-"+name)
				}
			}
		}
		seen := make(map[string]bool)
		for _, name := range names {
			assert.False(t, seen[name], "%s: %s", commandNames(node), name)
			seen[name] = true
		}
	}
	check(parser.Model.Node)
	eachCommand(parser.Model.Node, check)
}

func TestHelp_HasOneNameForEachThing(t *testing.T) {
	t.Parallel()
	former := regexp.MustCompile(`(?i)\b(subs|subscriptions?|effects?|rows?|workers?|instances?|workspaces?)\b|ROW_|triggerd hooks`)
	parser, err := newParser(new(cli), nil)
	require.NoError(t, err)
	eachCommand(parser.Model.Node, func(node *kong.Node) {
		if node.Hidden {
			return
		}
		texts := []string{node.Name, node.Help, node.Detail}
		for _, arg := range node.Positional {
			texts = append(texts, arg.Name, arg.Help)
		}
		for _, f := range node.Flags {
			if !f.Hidden {
				texts = append(texts, f.Name, f.Help, f.PlaceHolder)
			}
		}
		assert.Empty(t, former.FindAllString(strings.Join(texts, " "), -1), commandNames(node))
	})
	for _, line := range []string{"--help", "trigger", "launch", "launch ls --help", "serve --help", "trigger nonsense", "connection ls --nonsense"} {
		r := command(t, strings.Fields(line)...)
		assert.NotRegexp(t, former, r.out+r.err, line)
		assert.NotRegexp(t, `\((list|trigger|replay)`, r.out+r.err, line)
	}
	require.Regexp(t, `(?s)\nEveryday:\n.*\n  cards .*\n  runs .*\n  serve .*\n  fsck `, command(t, "--help").out)
}

func TestHelp_LeadsWithApplications(t *testing.T) {
	t.Parallel()
	inOrder := []string{
		`\ntriggerd lets the users of your application `, `postgres schema `, `plan \S+ +see what the triggers will do `,
		`triggers undo `, `coding agent`, `/manual`, `\nEveryday:\n  apply `,
	}
	require.Regexp(t, "(?s)"+strings.Join(inOrder, ".*"), command(t, "--help").out)
}

func TestHelp_ExamplesParse(t *testing.T) {
	t.Parallel()
	parser, err := newParser(new(cli), nil)
	require.NoError(t, err)
	shown := description + "\n"
	eachCommand(parser.Model.Node, func(node *kong.Node) { shown += node.Detail + "\n" })
	for line := range strings.SplitSeq(strings.TrimSpace(examples), "\n") {
		assert.Contains(t, shown, "    triggerd "+line+"\n")
	}
	checked := make(map[string]bool)
	for _, match := range regexp.MustCompile(`(?m)^    triggerd (.*?)(?:   .*)?$`).FindAllStringSubmatch(shown, -1) {
		if args := words(match[1]); !checked[match[1]] {
			checked[match[1]] = true
			assert.NoError(t, parseCall(parser, args), match[1])
		}
	}
	require.Contains(t, command(t, "run", "watch", "--help").out, "triggerd runs watch work-7")
}
