//go:build unix

package cli

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// machine runs commands as processes that share a home directory, and start in it.
type machine struct {
	t    *testing.T
	home string
}

// configDir returns where the commands store logins.
func (m machine) configDir() string {
	if runtime.GOOS == "darwin" {
		return filepath.Join(m.home, "Library/Application Support/triggerd")
	}
	return filepath.Join(m.home, ".config/triggerd")
}

// run runs a shell command, in which $T is triggerd, and returns all that it prints.
func (m machine) run(script string) string {
	m.t.Helper()
	cmd, out := spawn(m.t, "export HOME="+m.home+"; cd; T=$0; "+script+"; exit")
	_ = cmd.Wait()
	return out.String()
}

func TestCommandsFindTheLocalServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m := machine{t, t.TempDir()}
	serveIn := func(dir string) *os.Process {
		cmd, out := spawn(t, "export HOME="+m.home+"; cd; mkdir -p "+dir+"; cd "+dir, "serve", "--listen", "127.0.0.1:0", "--sign-in-link")
		out.await(t, "open this link")
		return cmd.Process
	}
	one := serveIn("one")
	require.Contains(t, m.run("$T cards ls"), "There is no tenant yet")
	require.Regexp(t, `work-1 .*Fix`, m.run("$T tenants create acme; $T boards create work --column todo; $T cards create Fix --board work --column todo; cd one; $T cards ls"))
	servers := output.ShellWord(m.configDir()) + "/servers/*"
	require.Equal(t, "-rw-------\n", m.run("ls -l "+servers+" | cut -c1-10"))

	token := find(t, m.run("cat "+servers), `(trg_[^"]+)`)

	two := serveIn("two")
	require.Contains(t, m.run("$T cards ls"), "several servers run")
	require.Contains(t, m.run("cd two; $T tenants create a; $T tenants create b; $T cards ls"), "There are several tenants")
	require.NoError(t, two.Signal(syscall.SIGTERM))
	require.NoError(t, one.Kill())
	for _, p := range []*os.Process{one, two} {
		_, err := p.Wait()
		require.NoError(t, err)
	}
	require.Contains(t, m.run("$T cards ls"), "no server or database is specified", "a crashed server's token is sent nowhere")
	require.Regexp(t, `(?s)in triggerd.db.*work-1`, m.run("cd one; $T cards ls"))

	one = serveIn("one")
	require.Contains(t, m.run("TRIGGERD_TOKEN="+token+" $T cards ls"), "work-1", "a runner's token outlasts a restart")
	require.Regexp(t, `(?s)local revoked.*unknown, expired or revoked`, m.run("$T tokens revoke local; $T cards ls"))
	require.NoError(t, one.Kill())
	_, err := one.Wait()
	require.NoError(t, err)
	serveIn("one")
	require.Regexp(t, `(?s)work-1.*unknown, expired or revoked`, m.run("$T cards ls; TRIGGERD_TOKEN="+token+" $T cards ls"))
}

func TestLogin(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newScriptSite(t)
	server := s.flags[1]
	s.card("Fix")
	s.ok(t, "triggers", "pause", "ship")
	editor := find(t, s.ok(t, "tokens", "create", "mona", "--role", "editor"), `(trg_\S+)`)
	require.Zero(t, command(t, append([]string{"tenants", "create", "other"}, s.flags[:4]...)...).code)
	m := machine{t, t.TempDir()}
	file := filepath.Join(m.configDir(), "login.json")

	for input, want := range map[string]string{
		"true | $T login " + server:                                     "standard input: must contain a token",
		"echo trg_" + strings.Repeat("a", 43) + " | $T login " + server: "unknown, expired or revoked",
		"echo " + editor + " | $T login " + server + " --tenant other":  "there is no tenant other",
		"$T login": "URL is required",
	} {
		require.Contains(t, m.run(input), want)
		require.NoFileExists(t, file)
	}
	require.Contains(t, m.run("echo "+editor+" | $T login "+strings.TrimPrefix(server, "http://")), "logged in to "+server+" as")
	require.Contains(t, m.run("echo "+editor+" | $T login "+server+"/"), "as mona (editor)")
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	require.Regexp(t, `(?s)work-1.*work-1.*paused`, m.run("$T cards ls; $T cards ls --server "+server+"; $T status"))
	require.Equal(t, "Nothing found.\n", m.run("TRIGGERD_TOKEN=$(cat "+s.flags[3]+") TRIGGERD_TENANT=other $T cards ls"))

	var requests atomic.Int64
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer other.Close()
	require.Contains(t, m.run("$T cards ls --server "+other.URL), "no token")
	require.Zero(t, requests.Load())

	require.NoError(t, os.WriteFile(file, []byte(`{"token": "`+editor), 0o600))
	require.Regexp(t, `^triggerd: [^{]* is damaged`, m.run("$T cards ls"))
	require.Contains(t, m.run("$T cards ls "+strings.Join(s.flags, " ")), "work-1")
	require.Regexp(t, `(?s)logged out.*not logged in.*no server`, m.run("$T logout; $T logout; $T cards ls"))
}
