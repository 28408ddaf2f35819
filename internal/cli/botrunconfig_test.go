//go:build unix

package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

// rejection returns what a command prints that fails before it calls a server.
func rejection(t *testing.T, line string) string {
	t.Helper()
	p := begin(t, words(line)...)
	p.end(t)
	require.NotZero(t, p.code, line)
	return p.err.String()
}

func TestRunnerFile_NamesWhatIsWrong(t *testing.T) {
	clitest.EnterClone(t, "")
	require.Contains(t, rejection(t, "bots run"), "triggerd.yaml:1: must have")
	for _, flag := range []string{"--config missing.yaml", "--config="} {
		require.Contains(t, rejection(t, "bots run --bot me --exec true "+flag), "--config: ")
	}
	t.Setenv(call.TokenEnv, "trg_unused")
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

func TestRunnerFile_IsNeverCheckedOutContent(t *testing.T) {
	dir := clitest.EnterClone(t, "bot: me\nexec: true\n")
	forgetest.Shell(t, dir, `cp -R .git fixture; git config -f fixture/config core.worktree .; ln -sf ../fixture/triggerd.yaml .git/triggerd.yaml`)
	require.Contains(t, rejection(t, "bots run"), "must be a regular file")
	t.Chdir("fixture")
	require.Contains(t, rejection(t, "bots run"), "missing flags: --bot")
}
