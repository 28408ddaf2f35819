package systemd

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

var awkward = []string{"plain", "two words", `it's "quoted"`, "100%h", "line\nExecStop=/none", `back\slash\`, "$HOME `id` [a]*", "ends ", "größe"}

func TestSystemdAcceptsTheUnit(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip("systemd is not installed")
	}
	verify := exec.CommandContext(t.Context(), "systemd-analyze", "--user", "--man=no", "verify")
	verify.Env = []string{"XDG_RUNTIME_DIR=" + t.TempDir(), "HOME=" + t.TempDir()}
	for _, name := range awkward {
		dir := filepath.Join(t.TempDir(), name)
		unit := Unit{ConfigHome: dir, Clone: dir, Program: dir + "/program", Config: dir + "/other.yaml", Env: map[string]string{"A": name}}
		require.NoError(t, unit.Write())
		require.NoError(t, os.Symlink("/bin/true", unit.Program))
		verify.Args = append(verify.Args, unit.Path())
	}
	out, err := verify.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NotContains(t, string(out), "triggerd", "a line that systemd ignores is only a warning")
}

func TestValuesStayText(t *testing.T) {
	t.Parallel()
	unit := Unit{ConfigHome: t.TempDir(), Clone: "/src/100% app", Program: "/opt/my tools/triggerd"}
	require.Contains(t, unit.text(), "\nWorkingDirectory=/src/100%% app\n")
	require.Contains(t, unit.text(), "\nExecStart=\"/opt/my tools/triggerd\" bots run\n")
	require.NotEqual(t, unit.Name(), Unit{Clone: "/other/100% app"}.Name())

	unit.Env = map[string]string{"A": "\xff"}
	require.ErrorContains(t, unit.Write(), "A is not UTF-8")
	require.NoFileExists(t, unit.Path())
	for _, value := range awkward {
		unit.Env["A"] = value
		require.NoError(t, unit.Write())
		out, err := exec.CommandContext(t.Context(), "sh", "-c", `. "$0"; printf %s "$A"`, unit.EnvPath()).Output()
		require.NoError(t, err)
		require.Equal(t, value, string(out))
	}
}
