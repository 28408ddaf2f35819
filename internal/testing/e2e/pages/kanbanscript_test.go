package pages_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/testdb"
)

// The command is that of `make kanban`. Its database stops when the script ends, so the script has to wait for triggerd.
func TestMakeKanbanEndsQuietlyOnCtrlC(t *testing.T) {
	t.Parallel()
	npm.KanbanModules(t)
	inputs.GoSources(t)
	inputs.Files(t, "scripts/kanban", "docs/examples/kanban")
	chaos.DependOnBinary(t)
	withDatabase := filepath.Join(t.TempDir(), "testdb")
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", withDatabase, "./internal/testing/testdb/start")
	build.Dir = inputs.Root
	out, err := build.CombinedOutput()
	require.NoError(t, err, string(out))

	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() { _ = reader.Close() })
	cmd := exec.Command(withDatabase, "scripts/kanban", chaos.Binary)
	cmd.Dir = inputs.Root
	cmd.Env = append(os.Environ(), testdb.EnvURI+"=", "PATH="+filepath.Dir(npm.Node(t))+string(os.PathListSeparator)+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Stdout = writer
	cmd.Stderr = writer
	require.NoError(t, cmd.Start())
	require.NoError(t, writer.Close())
	group := -cmd.Process.Pid
	interrupt := sync.OnceValue(func() error {
		_ = syscall.Kill(group, syscall.SIGINT) // the script may have failed already
		return cmd.Wait()
	})
	t.Cleanup(func() { _ = interrupt() })

	output := bufio.NewReader(reader)
	var printed string
	for !strings.Contains(printed, "The kanban application runs at ") {
		line, err := output.ReadString('\n')
		printed += line
		require.NoError(t, err, printed)
	}
	require.Regexp(t, `For the operator's pages, sign in at http://\S+ with the token trg_`, printed)

	require.NoError(t, interrupt())
	require.ErrorIs(t, syscall.Kill(group, 0), syscall.ESRCH, "a process has outlived the command")
	rest, err := io.ReadAll(output)
	require.NoError(t, err)
	require.Empty(t, string(rest))
}
