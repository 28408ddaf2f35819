//go:build unix

package bots

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/testing/clitest"
)

func TestInit_ProposesWhatTheMachineHas(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	for _, c := range []struct {
		install, agent, note string
		probed               error
		sandbox              *bool
	}{
		{"vim", "claude", "There is no sandbox", sandbox.ErrUnsupported, new(false)},
		{"codex", "codex", "npm install --global @agentclientprotocol/codex-acp", nil, nil},
		{"gemini", "gemini", "the remedy", errors.New("the remedy"), nil},
		{"codex-acp", "codex", "triggerd bots shell -- codex-acp", nil, nil},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, c.install), nil, 0o700))
		settings, notes := proposeRunner(t.Context(), dir, "agent", c.probed)
		require.Equal(t, c.agent, settings.Agent)
		require.Equal(t, c.sandbox, settings.Sandbox)
		require.Contains(t, strings.Join(notes, "\n"), c.note)
	}
}

func TestInit_ShowsCIAndWhereToWriteCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "Gemfile"), nil, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".woodpecker.yml"), []byte("steps: [{commands: [rake spec]}]"), 0o600))
	settings, notes := proposeRunner(t.Context(), dir, "agent", nil)
	require.Empty(t, settings.Check)
	require.Regexp(t, `(?s)rake spec.*Gemfile.*\.git/triggerd\.yaml.*check: COMMAND`, strings.Join(notes, "\n"))
}

func TestInit_WritesWhatTheRunnerReads(t *testing.T) {
	settings := runnerSettings{Bot: "agent", Agent: "claude", Setup: "echo '*: a' #1", SandboxHost: []string{"[::1]:4873"}}
	text, err := settings.text([]runnerFlag{{"tenant", "null"}, {name: "insecure-http"}, {"repository", "octo/hello"}})
	require.NoError(t, err)
	clitest.EnterClone(t, text)
	c := parsedRunner(t, "")
	require.Equal(t, settings.Setup, c.Setup)
	require.EqualValues(t, settings.SandboxHost, c.SandboxHost)
	require.Equal(t, "null", c.Tenant)
	require.True(t, c.InsecureHTTP)
	require.Equal(t, input.Names{"octo/hello"}, c.Repository)
}
