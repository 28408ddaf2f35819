package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// The test replaces standard input and the working directory, so it does not run in parallel.
func TestApplyReadsStandardInput(t *testing.T) {
	file := clitest.WriteTriggers(t, clitest.GoodTriggers)
	t.Setenv("TRIGGERD_SEAL_KEY", seal.NewKey())
	t.Chdir(filepath.Dir(file))
	defer func(stdin *os.File) { os.Stdin = stdin }(os.Stdin)
	for _, args := range [][]string{{"apply", "-f", "-"}, {"apply", "-"}} {
		data := filepath.Join(t.TempDir(), "triggerd.db")
		store, err := boardmem.Open(data)
		require.NoError(t, err)
		require.NoError(t, store.Close())
		os.Stdin, err = os.Open(file)
		require.NoError(t, err)
		r := command(t, append(args, "--data", data)...)
		require.NoError(t, os.Stdin.Close())
		require.Contains(t, r.out, "5 created", r.err)
	}
}

func TestLargeFilesAreRejectedForTheirSize(t *testing.T) {
	t.Parallel()
	file := clitest.WriteTriggers(t, clitest.GoodTriggers)
	large := filepath.Join(filepath.Dir(file), "secrets", "bot")
	require.NoError(t, os.Truncate(large, 300<<20))
	for _, args := range [][]string{{"apply", large}, {"apply", file}, {"serve", "--apply", large}} {
		require.Contains(t, command(t, append(args, "--mongo-uri", nobody)...).err, "too large: at most", args)
	}
}
