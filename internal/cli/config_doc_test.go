package cli

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

//go:generate go test -run TestConfigurationDoc . -update-docs

var updateDocs = flag.Bool("update-docs", false, "write the reference into docs/reference/configuration.md")

const configurationDoc = "../../docs/reference/configuration.md"

// sharedBy is the number of command groups that must have a flag or an alias for it to be listed as shared.
const sharedBy = 3

// ownTableFrom is the number of flags from which a set of commands gets its own table.
const ownTableFrom = 5

// formatFlags are the shared flags that are too frequent to name for each command.
var formatFlags = []string{"`--output`", "`--json`"}

// fieldFlags are the flags of a group's create and edit that set one field of triggers.yaml to their value. The reference
// links to the fields instead of describing each twice.
var fieldFlags = map[string]string{
	"triggers": "title bot on.board on.cards on.from on.to on.command on.schedule on.zone missed overlap when mode to_column consume rank " +
		"max_per_minute max_per_card rounds approve for idle digest feed compact wait_for_blockers order on_leave outsiders",
	"bots": "kind url method replay retry_for rate record body for_members title answer.statuses amqp.exchange amqp.routing_key reports " +
		"silent_after max_running max_duration retry_runs may route stop_url",
	"connections": "board columns.open columns.closed columns.not_planned pull_requests import_closed comments commands blockers project " +
		"app_id link_pull_requests writes.close_pull_requests attribution auth auth_header event.kind event.id event.card event.each " +
		"event.when status_labels",
}

// docFlag is a flag's row in the reference. Flags that compare equal are listed once.
type docFlag struct{ name, short, variables, value, help string }

func newDocFlag(f *kong.Flag) docFlag {
	d := docFlag{name: "`--" + f.Name + "`", help: strings.ReplaceAll(f.Help, "|", `\|`)}
	if f.Short != 0 {
		d.short = "`-" + string(f.Short) + "`, "
	}
	if len(f.Envs) > 0 {
		d.variables = ", `" + strings.Join(f.Envs, "`, `") + "`"
	}
	switch {
	case f.Required:
		d.value = " Required."
	case f.Default != "":
		d.value = " Default: `" + f.Default + "`."
	}
	return d
}

func (d docFlag) row() string {
	return fmt.Sprintf("| %s%s%s | %s%s |", d.short, d.name, d.variables, d.help, d.value)
}

func docFlags(leaf *kong.Node) (out []docFlag) {
	for _, f := range leaf.Flags {
		if !f.Hidden && f.Name != "help" {
			out = append(out, newDocFlag(f))
		}
	}
	return out
}

// flagReference renders the commands in groups, such as `triggerd bots`.
type flagReference struct {
	strings.Builder
	t      *testing.T
	groups []*kong.Node
	// connection are the flags that choose a server or database; shared are other frequent ones.
	connection, shared []docFlag
	// sharedAliases has the aliases that all subcommands with one name have, by that name.
	sharedAliases map[string][]string
}

// groupCommands returns the visible commands of a group. A command without subcommands is its own group.
func groupCommands(group *kong.Node) []*kong.Node {
	if group.Leaf() {
		return []*kong.Node{group}
	}
	return group.Leaves(true)
}

// classify finds the connection flags, which every command with --by has, and the shared flags.
func (r *flagReference) classify() {
	groupsWith := make(map[docFlag]int)
	for _, group := range r.groups {
		seen := make(map[docFlag]bool)
		for _, leaf := range groupCommands(group) {
			flags := docFlags(leaf)
			for _, f := range flags {
				seen[f] = true
			}
			if !slices.ContainsFunc(flags, func(f docFlag) bool { return f.name == "`--by`" }) {
				continue
			}
			if r.connection == nil {
				r.connection = flags
			}
			r.connection = slices.DeleteFunc(r.connection, func(f docFlag) bool { return !slices.Contains(flags, f) })
		}
		for f := range seen {
			groupsWith[f]++
		}
	}
	// Of differing flags with one name and scope, only the most frequent is shared.
	byName := make(map[string]docFlag)
	for _, f := range slices.SortedFunc(maps.Keys(groupsWith), func(a, b docFlag) int { return strings.Compare(a.row(), b.row()) }) {
		if groupsWith[f] < sharedBy || slices.Contains(r.connection, f) {
			continue
		}
		if name := f.name + r.scope(f); groupsWith[f] > groupsWith[byName[name]] {
			byName[name] = f
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		r.shared = append(r.shared, byName[name])
	}
}

// commandsByName returns the commands of all groups by their last word, such as ls.
func (r *flagReference) commandsByName() map[string][]*kong.Node {
	byName := make(map[string][]*kong.Node)
	for _, group := range r.groups {
		for _, leaf := range groupCommands(group) {
			byName[leaf.Name] = append(byName[leaf.Name], leaf)
		}
	}
	return byName
}

// scope returns a text such as " of `edit`" if only commands with one name take the flag.
func (r *flagReference) scope(f docFlag) string {
	var names []string
	for name, commands := range r.commandsByName() {
		if slices.ContainsFunc(commands, func(c *kong.Node) bool { return slices.Contains(docFlags(c), f) }) {
			names = append(names, name)
		}
	}
	if len(names) != 1 {
		return ""
	}
	return " of `" + names[0] + "`"
}

// sharedFlags writes the table of the shared flags, each with its scope.
func (r *flagReference) sharedFlags() {
	scoped := slices.Clone(r.shared)
	for i, f := range r.shared {
		scoped[i].name += r.scope(f)
	}
	r.table(scoped)
}

// aliases finds the shared aliases, and writes their list.
func (r *flagReference) aliases() {
	r.sharedAliases = make(map[string][]string)
	r.WriteString("\n## Shared aliases\n\nThese subcommands have the same aliases everywhere:\n\n")
	byName := r.commandsByName()
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		commands := byName[name]
		aliases := commands[0].Aliases
		differ := slices.ContainsFunc(commands, func(c *kong.Node) bool { return !slices.Equal(c.Aliases, aliases) })
		if len(commands) >= sharedBy && len(aliases) > 0 && !differ {
			r.sharedAliases[name] = aliases
			fmt.Fprintf(r, "- `%s`: `%s`\n", name, strings.Join(aliases, "`, `"))
		}
	}
}

func (r *flagReference) connects(leaf *kong.Node) bool {
	flags := docFlags(leaf)
	return !slices.ContainsFunc(r.connection, func(f docFlag) bool { return !slices.Contains(flags, f) })
}

func (r *flagReference) table(flags []docFlag) {
	r.WriteString("\n| Flag | Description |\n|---|---|\n")
	for _, f := range flags {
		r.WriteString(f.row() + "\n")
	}
}

// docCommand is a command's entry in the reference.
type docCommand struct {
	call, help string
	shared     []string
}

// commands lists a group's commands. The shared flags that all of them take are named once.
func (r *flagReference) commands(commands []docCommand) {
	common := slices.Clone(commands[0].shared)
	for _, c := range commands {
		common = slices.DeleteFunc(common, func(name string) bool { return !slices.Contains(c.shared, name) })
	}
	for _, c := range commands {
		fmt.Fprintf(r, "- `%s`: %s", c.call, c.help)
		further := slices.DeleteFunc(c.shared, func(name string) bool { return slices.Contains(common, name) })
		if len(further) > 0 {
			fmt.Fprintf(r, " Takes %s.", strings.Join(further, ", "))
		}
		r.WriteString("\n")
	}
	if len(common) > 0 {
		fmt.Fprintf(r, "\nShared flags: %s.\n", strings.Join(common, ", "))
	}
}

// group writes a group's commands, and each of their own flags once.
func (r *flagReference) group(group *kong.Node) {
	fmt.Fprintf(r, "\n## triggerd %s\n\n", group.Name)
	if len(group.Aliases) > 0 {
		fmt.Fprintf(r, "Alias: `%s`.\n\n", strings.Join(group.Aliases, "`, `"))
	}
	var commands []docCommand
	var own []docFlag
	users := make(map[docFlag][]string)
	for _, leaf := range groupCommands(group) {
		var shared []string
		for _, f := range docFlags(leaf) {
			switch {
			case slices.Contains(r.connection, f) && r.connects(leaf):
			case slices.Contains(r.shared, f) && slices.Contains(formatFlags, f.name):
			case slices.Contains(r.connection, f), slices.Contains(r.shared, f):
				shared = append(shared, f.name)
			default:
				if users[f] == nil {
					own = append(own, f)
				}
				users[f] = append(users[f], leaf.Name)
			}
		}
		call := []string{"triggerd", group.Name}
		if leaf != group {
			call = append(call, leaf.Name)
		}
		for _, p := range leaf.Positional {
			call = append(call, p.Summary())
		}
		help := leaf.Help
		if leaf != group && !slices.Equal(leaf.Aliases, r.sharedAliases[leaf.Name]) {
			help += " Alias: `" + strings.Join(leaf.Aliases, "`, `") + "`."
		}
		commands = append(commands, docCommand{call: strings.Join(call, " "), help: help, shared: shared})
	}
	r.commands(commands)
	if len(own) == 0 {
		return
	}
	if group.Leaf() {
		r.table(own)
		return
	}
	r.flagsByCommands(r.linkFields(group.Name, own, users), users)
}

// linkFields lists a group's fieldFlags, and returns its other flags.
func (r *flagReference) linkFields(group string, flags []docFlag, users map[docFlag][]string) []docFlag {
	if fieldFlags[group] == "" {
		return flags
	}
	_, fields, _ := strings.Cut(manual.Read(r.t, "docs/reference/triggers-yaml.md").Text, "\n## "+strings.ToUpper(group[:1])+group[1:]+"\n")
	fields, _, _ = strings.Cut(fields, "\n## ")
	var listed []string
	for field := range strings.FieldsSeq(fieldFlags[group]) {
		require.Contains(r.t, fields, "| `"+field+"` |")
		nameOf := func(text string) string { return "`--" + strings.NewReplacer("_", "-", ".", "-").Replace(text) + "`" }
		_, withoutParent, _ := strings.Cut(field, ".")
		at := slices.IndexFunc(flags, func(f docFlag) bool {
			isNamed := f.name == nameOf(field) || f.name == nameOf(withoutParent)
			return isNamed && slices.Equal(users[f], []string{"create", "edit"})
		})
		require.GreaterOrEqual(r.t, at, 0, "%s has no flag for %s", group, field)
		require.Empty(r.t, flags[at].short+flags[at].variables+flags[at].value, "the flag for %s needs its own row", field)
		listed = append(listed, flags[at].name)
		flags = slices.Delete(flags, at, at+1)
	}
	fmt.Fprintf(r, "\nThese flags of `create` and `edit` set the [field](triggers-yaml.md#%s) with their name: %s.\n", group, strings.Join(listed, ", "))
	return flags
}

// flagsByCommands writes a table for each set of commands that has many flags, and one table for the other flags.
func (r *flagReference) flagsByCommands(flags []docFlag, users map[docFlag][]string) {
	var sets []string
	flagsOf := make(map[string][]docFlag)
	for _, f := range flags {
		set := strings.Join(users[f], ", ")
		if flagsOf[set] == nil {
			sets = append(sets, set)
		}
		flagsOf[set] = append(flagsOf[set], f)
	}
	var others []string
	for _, set := range sets {
		if len(flagsOf[set]) >= ownTableFrom {
			fmt.Fprintf(r, "\nFlags of `%s`:\n", strings.ReplaceAll(set, ", ", "`, `"))
			r.table(flagsOf[set])
			continue
		}
		for _, f := range flagsOf[set] {
			others = append(others, "| "+set+" "+f.row()+"\n")
		}
	}
	if len(others) > 0 {
		r.WriteString("\n| Commands | Flag | Description |\n|---|---|---|\n" + strings.Join(others, ""))
	}
}

// reference renders all commands and flags as Markdown, from the parser's model.
func reference(t *testing.T) string {
	t.Helper()
	var c cli
	parser, err := newParser(&c, nil)
	require.NoError(t, err)
	r := flagReference{t: t}
	for _, group := range parser.Model.Children {
		if !group.Hidden {
			r.groups = append(r.groups, group)
		}
	}
	r.classify()
	require.NotEmpty(t, r.connection)
	var local []string
	for _, group := range r.groups {
		if !slices.ContainsFunc(groupCommands(group), r.connects) {
			local = append(local, group.Name)
		}
	}
	fmt.Fprintf(&r, "\n## Connection flags\n\nAll commands take these, except `%s`, which list those that they take.\n", strings.Join(local, "`, `"))
	r.table(r.connection)
	r.WriteString("\n## Shared flags\n\nMost commands that print a result take `--output` and `--json`, as their `--help` shows.\n")
	r.WriteString("The sections below say which commands take the other flags.\n")
	r.sharedFlags()
	r.aliases()
	for _, group := range r.groups {
		r.group(group)
	}
	return r.String() + "\n"
}

func TestConfigurationDoc(t *testing.T) {
	t.Parallel()
	const begin, end = "<!-- flags: written by make docs -->\n", "<!-- end of flags -->\n"
	text, err := os.ReadFile(configurationDoc)
	require.NoError(t, err)
	before, rest, ok := strings.Cut(string(text), begin)
	require.True(t, ok)
	_, after, ok := strings.Cut(rest, end)
	require.True(t, ok)
	want := before + begin + reference(t) + end + after
	if *updateDocs {
		require.NoError(t, os.WriteFile(configurationDoc, []byte(want), 0o644))
		return
	}
	require.Equal(t, want, string(text), "docs/reference/configuration.md is not what the command line has: run `make docs`")
}
