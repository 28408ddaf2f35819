//go:build soak

package realagents_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// dryRun fails without a login, passes with a key, and sends no prompt.
func dryRun(t *testing.T, m *machine) {
	t.Helper()
	command := "triggerd bots run --dry-run --bot agent --agent " + m.program.name
	if m.program.name == "opencode" {
		command += " --model anthropic/claude-haiku-4-5"
	}
	out, err := m.command("unset ANTHROPIC_API_KEY GEMINI_API_KEY GOOGLE_GEMINI_BASE_URL; " + command).CombinedOutput()
	require.Error(t, err, "%s", out)
	require.Regexp(t, "log in|login", string(out))
	t.Logf("%s", out)

	m.shell(t, "OPENAI_API_KEY=made-up-key OPENAI_BASE_URL="+m.model.url+"/v1 "+command)
	require.False(t, m.model.saw(func(r request) bool { return r.has(roleUser, "") }))
}
