//go:build unix

package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// spawn starts triggerd as a process of its own, after a shell has run setup. It returns the
// process and all that it prints.
func spawn(t *testing.T, setup string, args ...string) (*exec.Cmd, *capture) {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	link := filepath.Join(t.TempDir(), program)
	require.NoError(t, os.Symlink(self, link))
	out := newOutput()
	cmd := exec.Command("sh", append([]string{"-c", setup + "\n" + `exec "$0" "$@"`, link}, args...)...)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), "XDG_CONFIG_HOME=")
	cmd.Stdout = out
	cmd.Stderr = out
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd, out
}

// Under nohup a hangup is ignored, so the log names the signal that follows it.
func TestNohup(t *testing.T) {
	t.Parallel()
	serve, out := spawn(t, `trap "" HUP`, "serve", "--in-memory", "--listen", "127.0.0.1:0")
	out.await(t, `"ready"`)
	require.NoError(t, serve.Process.Signal(syscall.SIGHUP))
	require.NoError(t, serve.Process.Signal(syscall.SIGTERM))
	require.NoError(t, serve.Wait(), out)
	require.Contains(t, out.String(), `"why":"terminated`)
}
