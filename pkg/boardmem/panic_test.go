package boardmem

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/task"
)

// The memory would otherwise keep changes that the file lacks, and that their callers take for saved.
func TestAPanicWhileSavingEndsTheProcess(t *testing.T) {
	t.Parallel()
	const fileEnv = "TRIGGERD_TEST_PANICKING_WRITER"
	if path := os.Getenv(fileEnv); path != "" {
		s, err := resume(path)
		require.NoError(t, err)
		missing := &batch{changes: map[fileKey]*change{{bucket: "cards"}: nil}}
		task.Guard(nil, func() { s.write(missing) })()
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), fileEnv+"="+filepath.Join(t.TempDir(), "data"))
	out, err := child.CombinedOutput()
	require.Error(t, err)
	require.Regexp(t, `panic: .*nil pointer.*Exiting, because the change could not be saved`, string(out))
}
