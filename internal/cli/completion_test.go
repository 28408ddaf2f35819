package cli

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Not parallel: the names come from the server that the environment names.
func TestCompletion(t *testing.T) {
	tier.Slow(t)
	o := atServer(t, trigger.RoleAdmin)
	o.ok(t, "boards", "create", "work", "--column", "todo, ready", "--tenant", "acme")
	o.ok(t, "boards", "create", "plan", "--column", "later, ready", "--tenant", "acme")
	o.ok(t, "tenants", "create", "other")
	o.ok(t, "boards", "create", "elsewhere", "--column", "todo", "--tenant", "other")
	t.Setenv("TRIGGERD_SERVER", o.flags[1])
	t.Setenv("TRIGGERD_TOKEN_FILE", o.flags[3])
	t.Setenv("TRIGGERD_TENANT", "acme")
	for words, want := range map[string]string{
		"tr":                                   "triggers",
		"su":                                   "",
		"trigger pa":                           "pause",
		"token cre":                            "create",
		"launches ls --state f":                "failed",
		"launches ls --state failed --b":       "--bot --by",
		"completion f":                         "fish",
		"boards show w":                        "work",
		"triggers create x --board ":           "plan work",
		"boards show --tenant other ":          "elsewhere",
		"boards show --tenant=other ":          "elsewhere",
		"boards show --tenant o":               "other",
		"tenants show a":                       "acme",
		"launches ls --state=f":                "--state=failed",
		"launches ls --state = f":              "failed",
		"launches ls --state =":                "any claimed discarded done failed held pending reconcile running waiting",
		"cards move work-1 --to ":              "later ready todo",
		"triggers create x --board plan --to ": "later ready",
		"triggers create x --kind card.m":      "card.moved",
		"boards create ":                       "",
		"nonsense --flag":                      "",
	} {
		r := command(t, append([]string{completeCommand}, strings.Split(words, " ")...)...)
		require.Zero(t, r.code)
		found := strings.Fields(r.out)
		slices.Sort(found)
		require.Equal(t, want, strings.Join(found, " "), words)
	}
	for shell := range completionScripts {
		script := command(t, "completion", shell).out
		require.Contains(t, script, completeCommand)
		if path, err := exec.LookPath(shell); err == nil {
			check := exec.CommandContext(t.Context(), path, "-n")
			check.Stdin = strings.NewReader(script)
			out, err := check.CombinedOutput()
			require.NoError(t, err, "%s: %s", shell, out)
		}
	}
}

func TestTheManualsLinesEnableCompletion(t *testing.T) {
	tier.Needs(t, "bash and zsh")
	t.Parallel()
	example := manual.Example(t, "docs/reference/cli.md", "completion bash")
	sh := startReaderShell(t)
	// Without a terminal, the scripts call the registered function as the Tab key would.
	for shell, script := range map[string]string{
		"bash": `LINE; COMP_WORDS=(triggerd tr); COMP_CWORD=1; registered=$(complete -p triggerd); ${registered#*-F }; echo $COMPREPLY`,
		"zsh":  `autoload compinit; compinit -Di; LINE; words=(triggerd tr); CURRENT=2; compadd() { echo ${(P)2} }; $_comps[triggerd]`,
	} {
		sh.write(t, "rc", strings.Replace(script, "LINE", find(t, example, `(.*completion `+shell+`.*)`), 1))
		require.Equal(t, "triggers\n", sh.call(t, exit.Done, shell+" rc"), shell)
	}
}
