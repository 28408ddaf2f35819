package workflow

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDifferences(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", usual)+"bots: [{name: agent, kind: pull, retry_runs: 2}]\n")
	plan := h.add("app")
	differences := func(text string) []string {
		lines, valid := plan.Differences([]byte(text))
		require.True(t, valid, text)
		return lines
	}
	require.Empty(t, differences("# Ours\r\n"+strings.ReplaceAll(plan.complete, "[read, comment]", "['comment', read]")))
	require.Contains(t, differences(strings.Replace(plan.complete, "max_duration: 1h", "", 1)), "bot agent: max_duration: not set → 1h")

	edited := strings.NewReplacer("rounds: 3", "args: {key: private}\n    rounds: 5", "name: back", "name: other").Replace(plan.complete)
	want := []string{"trigger back is not in the file", "trigger revise: rounds: 5 → 3"}
	require.Equal(t, want, differences(edited))
	require.Equal(t, want, differences("tenants:\n- id: other\n- id: home\n"+strings.ReplaceAll(edited, "\n", "\n  ")))

	_, valid := plan.Differences([]byte("password: private"))
	require.False(t, valid)
}
