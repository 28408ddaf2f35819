package apply

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var currentKeys = strings.NewReplacer("subscriptions:", "triggers:", "hooks:", "connections:")

func TestKeys_BothNamesMeanTheSame(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, "tenants: [{id: home}]")
	file := currentKeys.Replace(topLevelFile)
	require.Contains(t, b.mustApply(t, file).String(), "6 created")
	require.False(t, b.mustApply(t, topLevelFile).Changed())
	require.False(t, b.mustApply(t, "tenants:\n- id: home\n  "+strings.ReplaceAll(file, "\n", "\n  ")).Changed())

	both := file + "subscriptions: [{name: other, on: {board: work, to: todo}, bot: agent}]\n"
	require.Contains(t, b.mustApply(t, both).String(), "1 created, 0 updated, 7 unchanged")
	_, err := b.apply(t, strings.Replace(both, "other", "ship", 1))
	requireFaults(t, err, fault{12, "subscriptions[0].name", "ship is already used on line 9"})

	exported, err := Export(t.Context(), "home", b.params.Store)
	require.NoError(t, err)
	require.Regexp(t, `(?s)\n    hooks:\n.*\n    triggers:\n`, exported.File)
	require.NotRegexp(t, `subscriptions:|connections:`, exported.File, "ci is a hook for custom events")

	for _, c := range []struct {
		from, to string
		want     fault
	}{
		{"bot: agent", "bot: agnet", fault{9, "triggers[0].bot", "no bot"}},
		{"bot: agent", "bot: agent, rnak: 1", fault{9, "triggers[0].rnak", "unknown field"}},
		{"bot: agent", "bot: agent, enabled: false", fault{9, "triggers[0].enabled", "unknown field"}},
		{"file: /run/secrets/github", "env: UNSET", fault{7, "connections[0].secret.env", "not set"}},
	} {
		_, err := b.apply(t, strings.Replace(file, c.from, c.to, 1))
		requireFaults(t, err, c.want)
	}
}
