//go:build unix

package bots

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

func sampleSettings(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("testdata/runner.yaml")
	require.NoError(t, err)
	return string(text)
}

// parseBots parses what follows `triggerd bots`, which must be valid.
func parseBots(t *testing.T, line string) *BotsCmd {
	t.Helper()
	var c BotsCmd
	parser, err := kong.New(&c, kong.DefaultEnvars("TRIGGERD"), ForgeVars())
	require.NoError(t, err)
	_, err = parser.Parse(strings.Fields(line))
	require.NoError(t, err, line)
	return &c
}

// parsedRunner returns `bots run` with some flags, which have to fit those of the file.
func parsedRunner(t *testing.T, flags string) *botRunCmd {
	t.Helper()
	c := parseBots(t, "run "+flags)
	require.NoError(t, c.Run.CheckSandboxFlags(), flags)
	require.NoError(t, c.Run.CheckWorktreeFlags(), flags)
	return &c.Run
}

func TestRunnerFile_AppliesAnywhereInTheClone(t *testing.T) {
	t.Setenv("TRIGGERD_TENANT", "of-the-shell")
	t.Setenv("HOME", t.TempDir())
	dir := clitest.EnterClone(t, sampleSettings(t)+"tenant: 007\nfor: ['Lisa, Mona']\nsandbox-read: [../lib, ~/sdk]\n")
	forgetest.Shell(t, dir, "mkdir docs; git worktree add -q --detach ../linked")
	for _, start := range []string{".", "docs", "../linked"} {
		t.Chdir(filepath.Join(dir, start))
		c := parsedRunner(t, "")
		require.Equal(t, []string{"agent", "007", "claude", "npm ci"}, []string{c.Bot, c.Tenant, c.Agent, c.Setup})
		require.Equal(t, 3, c.Parallel)
		require.True(t, c.Sandbox)
		require.Equal(t, []string{"cut -d, -f1", "make lint"}, c.Allow)
		require.Equal(t, input.Names{"Lisa, Mona"}, c.For)
		require.Equal(t, sandboxFlags{
			SandboxHost: input.Names{"packages.example.com", "*", "127.0.0.1:4873"},
			SandboxRead: []string{filepath.Join(dir, "..", "lib"), filepath.Join(os.Getenv("HOME"), "sdk")},
			SandboxEnv:  []string{"GOPROXY=https://packages.example.com,direct"},
		}, c.sandboxFlags)
	}
}

func TestRunnerFile_FlagsOverrideIt(t *testing.T) {
	clitest.EnterClone(t, sampleSettings(t))
	require.Equal(t, 1, parsedRunner(t, "--parallel 1").Parallel)
	require.Equal(t, input.Names{"other.example.com"}, parsedRunner(t, "--sandbox-host other.example.com").SandboxHost)
	require.Empty(t, parsedRunner(t, "--agent codex").Model)
	require.Equal(t, "haiku", parsedRunner(t, "--agent claude").Model)
	require.Empty(t, parsedRunner(t, "--check=").Check)
	require.Equal(t, "npm test", parsedRunner(t, "--pull-request=false").Check)
	for _, flags := range []string{"--exec true", "--exec true --pull-request=false"} {
		c := parsedRunner(t, flags)
		require.Empty(t, c.Agent)
		require.Zero(t, c.agentFlags)
		require.True(t, c.Sandbox)
	}
	for _, flags := range []string{"--sandbox=false", "--forward http://bot.example"} {
		c := parsedRunner(t, flags)
		require.False(t, c.Sandbox)
		require.Contains(t, strings.Join(c.notes, " "), "There is no sandbox")
	}
}

func TestRunnerFile_OfTheManual(t *testing.T) {
	clitest.EnterClone(t, manual.Example(t, "docs/agents.md", "allow:"))
	c := parsedRunner(t, "")
	require.Equal(t, "agent", c.Bot)
	require.Equal(t, "claude", c.Agent)
	require.Equal(t, []string{"make test", "make lint"}, c.Allow)
	require.Equal(t, []string{"ls"}, parsedRunner(t, "--allow ls").Allow)
	require.Empty(t, parsedRunner(t, "--exec true").Allow)
}

func TestRunnerFile_WithBot(t *testing.T) {
	clitest.EnterClone(t, sampleSettings(t))
	require.Empty(t, parsedRunner(t, "--bot agent --exec true").Check)
	require.Empty(t, parsedRunner(t, "--bot other --exec true").notes)
	require.True(t, parsedRunner(t, "--bot other --config .git/triggerd.yaml").Sandbox)
	for flags, hosts := range map[string]int{"": 3, "--bot agent": 3, "--bot other": 0, "--bot other --config .git/triggerd.yaml": 3} {
		c := parseBots(t, "shell "+flags)
		require.Len(t, c.Shell.SandboxHost, hosts, flags)
	}
	clitest.EnterClone(t, "sandbox: [")
	require.True(t, parsedRunner(t, "--bot agent --agent claude").Sandbox)
}

func TestAnAgentImpliesTheSandbox(t *testing.T) {
	const agentFile = "bot: agent\nagent: claude\nsandbox-host: [a.example]\n"
	for _, c := range []struct {
		file, flags string
		want        bool
	}{
		{agentFile, "", true},
		{agentFile, "--exec true", true},
		{agentFile, "--sandbox=false", false},
		{agentFile, "--forward http://bot.example", false},
		{agentFile + "sandbox: false", "", false},
		{agentFile + "sandbox: false", "--agent codex", false},
		{agentFile + "sandbox: false", "--sandbox", true},
		{agentFile + "sandbox: false", "--bot reviewer --agent codex --sandbox-env KEY", true},
		{agentFile, "--bot reviewer --agent codex --sandbox=false", false},
		{agentFile, "--bot script --exec true --pull-request", false},
		{"bot: script\nexec: make", "", false},
		{"bot: script\nexec: make", "--agent claude", true},
	} {
		clitest.EnterClone(t, c.file)
		require.Equal(t, c.want, parsedRunner(t, c.flags).Sandbox, "%s, with %s", c.file, c.flags)
	}
}

func TestRunnerFile_Booleans(t *testing.T) {
	clitest.EnterClone(t, "")
	for word, want := range map[string]bool{"yes": true, "On": true, "TRUE": true, `"true"`: true, "no": false, "false": false} {
		require.NoError(t, os.WriteFile(".git/triggerd.yaml", []byte("\ufeffbot: me\r\nexec: true\r\nsandbox-host: a.example\r\nsandbox: "+word), 0o600))
		require.Equal(t, want, parsedRunner(t, "").Sandbox, word)
	}
}

func TestACheckImpliesACleanOne(t *testing.T) {
	const checks = "bot: agent\nagent: claude\ncheck: make\n"
	for _, c := range []struct {
		file, flags string
		want        bool
	}{
		{checks, "", true},
		{checks, "--bot other --agent codex --check make", true},
		{checks, "--bot other --agent codex", false},
		{checks, "--clean-check=false", false},
		{checks, "--check=", false},
		{checks, "--exec true", false},
		{checks + "clean-check: false", "", false},
	} {
		clitest.EnterClone(t, c.file)
		require.Equal(t, c.want, parsedRunner(t, c.flags).CleanCheck, "%s, with %s", c.file, c.flags)
	}
}
