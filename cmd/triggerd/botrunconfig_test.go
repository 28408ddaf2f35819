//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// enterClone changes to a new clone with a runner's file, and returns its directory.
func enterClone(t *testing.T, file string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	forgetest.Shell(t, dir, `git init -q --template=; git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m Start`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".git", "triggerd.yaml"), []byte(file), 0o600))
	t.Chdir(dir)
	return dir
}

func sampleSettings(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(sampleRunnerFile)
	require.NoError(t, err)
	return string(text)
}

// parsedRunner returns `bots run` with some flags, which have to fit those of the file.
func parsedRunner(t *testing.T, flags string) *botRunCmd {
	t.Helper()
	c, _ := parse(t, words("bots run "+flags))
	require.NoError(t, c.Bots.Run.checkSandboxFlags(), flags)
	require.NoError(t, c.Bots.Run.checkWorktreeFlags(), flags)
	return &c.Bots.Run
}

// rejection returns what a command prints that fails before it calls a server.
func rejection(t *testing.T, line string) string {
	t.Helper()
	p := begin(t, words(line)...)
	p.end(t)
	require.NotZero(t, p.code, line)
	return p.err.String()
}

func TestRunnerFile_AppliesAnywhereInTheClone(t *testing.T) {
	t.Setenv("TRIGGERD_TENANT", "of-the-shell")
	t.Setenv("HOME", t.TempDir())
	dir := enterClone(t, sampleSettings(t)+"tenant: 007\nfor: ['Lisa, Mona']\nsandbox-read: [../lib, ~/sdk]\n")
	forgetest.Shell(t, dir, "mkdir docs; git worktree add -q --detach ../linked")
	for _, start := range []string{".", "docs", "../linked"} {
		t.Chdir(filepath.Join(dir, start))
		c := parsedRunner(t, "")
		require.Equal(t, []string{"agent", "007", "claude", "npm ci"}, []string{c.Bot, c.Tenant, c.Agent, c.Setup})
		require.Equal(t, 3, c.Parallel)
		require.True(t, c.Sandbox)
		require.Equal(t, []string{"cut -d, -f1", "make lint"}, c.Allow)
		require.Equal(t, names{"Lisa, Mona"}, c.For)
		require.Equal(t, sandboxFlags{
			SandboxHost: names{"packages.example.com", "*", "127.0.0.1:4873"},
			SandboxRead: []string{filepath.Join(dir, "..", "lib"), filepath.Join(os.Getenv("HOME"), "sdk")},
			SandboxEnv:  []string{"GOPROXY=https://packages.example.com,direct"},
		}, c.sandboxFlags)
	}
}

func TestRunnerFile_FlagsOverrideIt(t *testing.T) {
	enterClone(t, sampleSettings(t))
	require.Equal(t, 1, parsedRunner(t, "--parallel 1").Parallel)
	require.Equal(t, names{"other.example.com"}, parsedRunner(t, "--sandbox-host other.example.com").SandboxHost)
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
	enterClone(t, manual.Example(t, "docs/reference/init.md", "allow:"))
	c := parsedRunner(t, "")
	require.Equal(t, "agent", c.Bot)
	require.Equal(t, "claude", c.Agent)
	require.Equal(t, []string{"make test", "make lint"}, c.Allow)
	require.Equal(t, []string{"ls"}, parsedRunner(t, "--allow ls").Allow)
	require.Empty(t, parsedRunner(t, "--exec true").Allow)
}

func TestRunnerFile_WithBot(t *testing.T) {
	enterClone(t, sampleSettings(t))
	require.Empty(t, parsedRunner(t, "--bot agent --exec true").Check)
	require.Contains(t, rejection(t, "bots run --bot Agent --exec true"), "warning: this runner has no sandbox")
	require.Empty(t, parsedRunner(t, "--bot other --exec true").notes)
	require.Empty(t, parsedRunner(t, "--bot agent --exec true --sandbox").notes)
	require.True(t, parsedRunner(t, "--bot other --config .git/triggerd.yaml").Sandbox)
	for flags, hosts := range map[string]int{"": 3, "--bot agent": 3, "--bot other": 0, "--bot other --config .git/triggerd.yaml": 3} {
		c, _ := parse(t, words("bots shell "+flags))
		require.Len(t, c.Bots.Shell.SandboxHost, hosts, flags)
	}
	enterClone(t, "sandbox: [")
	require.Contains(t, parsedRunner(t, "--bot agent --exec true").notes[0], "no sandbox")
}

func TestRunnerFile_NamesWhatIsWrong(t *testing.T) {
	enterClone(t, "")
	require.Contains(t, rejection(t, "bots run"), "triggerd.yaml:1: must have")
	for _, flag := range []string{"--config missing.yaml", "--config="} {
		require.Contains(t, rejection(t, "bots run --bot me --exec true "+flag), "--config: ")
	}
	t.Setenv(tokenEnv, "trg_unused")
	for text, want := range map[string]string{
		"sandbx: true":                  "3: sandbx: unknown key: did you mean sandbox?",
		"--Pull_Request: true":          "3: --Pull_Request: unknown key: did you mean pull-request?",
		"config: other.yaml":            "3: config: unknown key",
		"<<: {sandbox: true}":           "3: <<: unknown key",
		"sandbox: true\nsandbox: false": "4: sandbox: is already set on line 3",
		"sandbox:":                      "3: sandbox: must be true or false",
		"sandbox: ''":                   "3: sandbox: must be true or false",
		"sandbox: {host: a}":            "3: sandbox: must be true or false",
		"---\nsandbox: true":            "3: a second document",
		"sandbox-host: [*]":             "3: not YAML",
		"sandbox-env: {A: b}":           "3: sandbox-env: must be a list",
		"sandbox-host: [a.example]":     "3: sandbox-host: requires --sandbox",
		"check:":                        "3: check: has no value",
		"check: [a, b]":                 "3: check: must be one string",
		"check: ! grep a b":             "3: check: must be a string: quote it",
		"agent: claude":                 "3: agent: can't be used together with exec",
		"parallel: 1.5":                 "3: parallel: must be a whole number",
		"parallel: 0":                   "3: parallel: must be 1 to 100",
		"for: []":                       "3: for: must name a person",
	} {
		require.NoError(t, os.WriteFile(".git/triggerd.yaml", []byte("bot: me\nexec: true\n"+text+"\n"), 0o600))
		require.Contains(t, rejection(t, "bots run --tenant home --server unused"), "triggerd.yaml:"+want)
	}
}

func TestRunnerFile_Booleans(t *testing.T) {
	enterClone(t, "")
	for word, want := range map[string]bool{"yes": true, "On": true, "TRUE": true, `"true"`: true, "no": false, "false": false} {
		require.NoError(t, os.WriteFile(".git/triggerd.yaml", []byte("\ufeffbot: me\r\nexec: true\r\nsandbox-host: a.example\r\nsandbox: "+word), 0o600))
		require.Equal(t, want, parsedRunner(t, "").Sandbox, word)
	}
}

func TestRunnerFile_IsNeverCheckedOutContent(t *testing.T) {
	dir := enterClone(t, "bot: me\nexec: true\n")
	forgetest.Shell(t, dir, `cp -R .git fixture; git config -f fixture/config core.worktree .; ln -sf ../fixture/triggerd.yaml .git/triggerd.yaml`)
	require.Contains(t, rejection(t, "bots run"), "must be a regular file")
	t.Chdir("fixture")
	require.Contains(t, rejection(t, "bots run"), "missing flags: --bot")
}
