package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// commandLine returns one line for each thing that a script can rely on, aliases included. The
// baseline is its result in the release, so the wording of the lines must not change.
func commandLine(t *testing.T) (facts []string) {
	t.Helper()
	parser, err := newParser(new(cli), nil)
	require.NoError(t, err)
	for _, name := range variables(parser.Model) {
		facts = append(facts, "variable "+name)
	}
	var walk func(path string, node *kong.Node)
	walk = func(path string, node *kong.Node) {
		for _, child := range node.Children {
			for _, name := range append([]string{child.Name}, child.Aliases...) {
				walk(strings.TrimSpace(path+" "+name), child)
			}
		}
		if len(node.Children) == 0 {
			for _, fact := range commandFacts(node) {
				facts = append(facts, path+": "+fact)
			}
		}
	}
	walk("", parser.Model.Node)
	slices.Sort(facts)
	return slices.Compact(facts)
}

func commandFacts(command *kong.Node) []string {
	facts := []string{"exists"}
	for i, arg := range command.Positional {
		facts = append(facts, valueFacts(fmt.Sprint("argument ", i+1), arg)...)
	}
	for _, f := range command.Flags {
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			flag := "--" + name
			facts = append(facts, valueFacts(flag, f.Value)...)
			if f.Short != 0 {
				facts = append(facts, flag+" is -"+string(f.Short))
			}
			if f.Tag.Negatable != "" {
				facts = append(facts, flag+" is negatable")
			}
			for _, env := range f.Envs {
				facts = append(facts, flag+" reads "+env)
			}
		}
	}
	return facts
}

func valueFacts(name string, v *kong.Value) []string {
	facts := []string{name + " takes a value"}
	if v.IsBool() {
		facts = []string{name + " is a switch"}
	}
	if v.IsCumulative() {
		facts = append(facts, name+" repeats")
	}
	if v.Required {
		facts = append(facts, name+requiredFact)
	}
	if v.Default != "" {
		facts = append(facts, name+" defaults to "+v.Default)
	}
	if v.Enum != "" {
		for _, value := range v.EnumSlice() {
			facts = append(facts, fmt.Sprintf("%s accepts %q", name, value))
		}
	}
	return facts
}

// requiredFact ends the only lines that may go, and that a released command may not gain.
const requiredFact = " is required"

// changedOnPurpose has the facts of the baseline that no longer hold for any command, with the reasons.
var changedOnPurpose = map[string]string{
	"--database defaults to triggerd": "the URI's database was ignored; an existing installation stays in triggerd",
}

func TestCompat_CommandLine(t *testing.T) {
	t.Parallel()
	current := commandLine(t)
	for _, release := range []string{"d13e297", "9640295", "ca4acbf0", "a9df64bb", "86d41fb7", "1b0bd069", "9661c3f9", "a062bd36", "c73e7325", "eeafbd33"} {
		assert.Empty(t, strings.Join(commandLineBreaks(t, release, current), "\n"), "scripts written for %s would break", release)
	}
}

// commandLineBreaks compares the facts of this version with those of a release.
func commandLineBreaks(t *testing.T, release string, current []string) (breaks []string) {
	t.Helper()
	text, err := os.ReadFile("../../internal/testing/compat/testdata/" + release + "/command-line.txt")
	require.NoError(t, err)
	released := strings.Split(strings.TrimSpace(string(text)), "\n")
	require.Greater(t, len(released), 1000, "the baseline was not understood")
	has := func(facts []string, fact string) bool {
		_, found := slices.BinarySearch(facts, fact)
		return found
	}
	for _, fact := range released {
		_, rest, _ := strings.Cut(fact, ": ")
		if !has(current, fact) && !strings.HasSuffix(fact, requiredFact) && changedOnPurpose[rest] == "" {
			breaks = append(breaks, "no longer true: "+fact)
		}
	}
	for _, fact := range current {
		command, _, _ := strings.Cut(fact, ": ")
		if strings.HasSuffix(fact, requiredFact) && has(released, command+": exists") && !has(released, fact) {
			breaks = append(breaks, "new: "+fact)
		}
	}
	return breaks
}
