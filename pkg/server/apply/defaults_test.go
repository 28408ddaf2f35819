package apply

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// defaultsFile has a local board, and one each for GitHub and Gitea.
const defaultsFile = `
boards:
  - {name: local, columns: [{id: todo}, {id: doing}, {id: done, terminal: true}]}
  - {name: hub, columns: [{id: todo}, {id: doing}, {id: done, terminal: true}]}
  - {name: tea, columns: [{id: todo}, {id: doing}, {id: done, terminal: true}]}
bots:
  - {name: agent, kind: pull}
  - {name: chat, kind: slack, url: "https://hooks.slack.com/services/${secret}", secret: {env: IMPLEMENTER_SECRET}}
connections:
  - {name: hub, provider: github, board: hub, columns: {open: todo, closed: done}, comments: true, link_pull_requests: true, secret: {env: IMPLEMENTER_SECRET}}
  - {name: tea, provider: gitea, repositories: ["https://git.example.com/octo/hello"], board: tea, columns: {open: todo, closed: done}, secret: {env: IMPLEMENTER_SECRET}}
triggers:
`

func TestASlackTriggerKeepsALimitOfFive(t *testing.T) {
	t.Parallel()
	b := setup(t)
	file := func(fields string) string {
		return defaultsFile + "  - {name: tell, on: {kinds: [card.commented]}, " + fields + "}"
	}
	b.mustApply(t, file("bot: chat"))
	require.Contains(t, b.mustApply(t, file("bot: chat, max_per_card: 5")).String(), "max_per_card: default → 5")
	exported, err := Export(t.Context(), "home", b.Store)
	require.NoError(t, err)
	require.Contains(t, exported.File, "max_per_card: 5")
	require.False(t, b.mustApply(t, exported.File).Changed())
	require.NotContains(t, b.mustApply(t, file("bot: agent, max_per_card: 5")).String(), "max_per_card")
	require.Contains(t, b.mustApply(t, file("bot: chat")).String(), "max_per_card: 5 → default")
}

func TestWarningsOfOrdinaryRules(t *testing.T) {
	t.Parallel()
	const (
		act      = ", do: {add_labels: [seen]}"
		consumes = "bot: agent, if: {labels_all: [go]}, consume: [go], "
		comments = "on: {board: hub, kinds: [card.commented]}, "
		finishes = "if: {labels_all: [epic]}, wait_for_blockers: true, do: {move: done}, "
	)
	for name, c := range map[string]struct{ first, second, field, says string }{
		"one label":                 {consumes + "on: {board: local}", "bot: chat, if: {labels_all: [Go]}, consume: [Go]", "consume", "the trigger first"},
		"one label at another rank": {consumes + "rank: 1", consumes + "rank: 2", "consume", ""},
		"one label, disabled":       {consumes + "disabled: true", consumes + "rank: 0", "consume", ""},
		"one label on two boards":   {consumes + "on: {board: hub}", consumes + "on: {board: local}", "consume", ""},
		"one label in two columns":  {consumes + "on: {board: hub, to: todo}", consumes + "on: {board: hub, to: doing}", "consume", ""},

		"an action on a form's label": {"", "on: {board: hub}, if: {labels_all: [bug]}" + act, "outsiders", ""},

		"any comment": {"", comments + "do: {move: todo}", "on.kinds", ""},

		"a new parent":     {"", finishes + "on: {board: local}", "wait_for_blockers", "at once"},
		"a started parent": {"", finishes + "on: {board: local, to: doing}", "wait_for_blockers", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := defaultsFile
			if c.first != "" {
				file += fmt.Sprintf("  - {name: first, %s}\n", c.first)
			}
			var found []string
			for _, change := range setup(t).mustApply(t, file+fmt.Sprintf("  - {name: second, %s}", c.second)).Changes {
				for _, warning := range change.Warnings {
					if change.Name == "second" && warning.Field == c.field {
						found = append(found, warning.Message)
					}
				}
			}
			if c.says == "" {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1)
			require.Contains(t, found[0], c.says)
		})
	}
}
