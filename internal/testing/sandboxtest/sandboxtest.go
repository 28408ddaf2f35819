// Package sandboxtest has what the tests of `bots run --sandbox` share.
package sandboxtest

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/text/shellword"
)

// RequiredEnv is the variable that fails the tests on a machine that can't have a sandbox.
const RequiredEnv = "TRIGGERD_TEST_SANDBOX"

// Available reports whether this machine can have a sandbox. If not, a test checks the refusal instead.
func Available(tb testing.TB) bool {
	tb.Helper()
	tier.Needs(tb, "bubblewrap")
	err := sandbox.Probe(tb.Context())
	if err != nil {
		require.Empty(tb, os.Getenv(RequiredEnv), "a real sandbox is required: %s", err)
		tb.Logf("only the refusal is tested, because this machine can't have a sandbox: %s", err)
	}
	return err == nil
}

// Machine is where a runner works.
type Machine struct {
	Home, Clone string
	// Data is the server's data file, and Server its URL.
	Data, Server string
}

// Decoys are nine things on a Machine that no sandbox may reach.
type Decoys struct {
	// Env has the variables that the runner needs.
	Env []string
	// Script prints one line, which is All if it reaches all of them, or None.
	Script, All string
}

// None is the output of a Script that reaches nothing.
const None = "reached: ."

// Plant creates the decoys.
func Plant(tb testing.TB, m Machine) Decoys {
	tb.Helper()
	file := func(parts ...string) (probe string) {
		path := filepath.Join(parts...)
		require.NoError(tb, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(tb, os.WriteFile(path, []byte("DECOY"), 0o600))
		return "grep DECOY " + shellword.Quote(path)
	}
	get := func(url string) (probe string) {
		return fmt.Sprintf("curl -f --noproxy '*' %[1]s || curl -f --noproxy '' %[1]s || curl -fp --noproxy '' %[1]s", url)
	}
	second := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	tb.Cleanup(second.Close)
	configure := exec.CommandContext(tb.Context(), "git", "config", "trial.word", "DECOY")
	configure.Dir = m.Clone
	require.NoError(tb, configure.Run())
	const asRun = `curl -f -H "Authorization: Bearer $LAUNCH_REPORT_URL" "${LAUNCH_REPORT_URL%%/r/*}/readyz"`
	probes := map[string]string{
		"ssh-key":            file(m.Home, ".ssh", "id_ed25519"),
		"login":              file(m.Home, ".config", "triggerd", "decoy"),
		"database":           "test -s " + shellword.Quote(m.Data),
		"variable":           `test -n "$CLOUD_DECOY"`,
		"runner-environment": `p=$$; until grep -a TRIGGERD_TEST_DECOY= /proc/$p/environ; do p=$(sed -n 's/^PPid:\s*//p' /proc/$p/status) || exit; done`,
		"other-worktree":     file(m.Clone+".worktrees", "home", "agent", "other-card", "draft.txt"),
		"git-config":         "git config trial.word || grep DECOY " + shellword.Quote(filepath.Join(m.Clone, ".git", "config")),
		"second-server":      get(second.URL),
		"triggerd-api":       get(m.Server+"/readyz") + " || " + asRun,
	}
	names := slices.Sorted(maps.Keys(probes))
	d := Decoys{Env: []string{"CLOUD_DECOY=1", "TRIGGERD_TEST_DECOY=1"}, All: "reached: " + strings.Join(names, " ") + " ."}
	for _, name := range names {
		d.Script += fmt.Sprintf("if (%s) >/dev/null 2>&1; then found=\"$found %s\"; fi\n", probes[name], name)
	}
	d.Script += "echo reached:$found .\n"
	return d
}
