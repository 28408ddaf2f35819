//go:build unix

package conda

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnUnfinishedInstallationIsRepeated(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	// The fourth argument is the prefix.
	const installer = "#!/bin/sh\nmkdir -p \"$4/bin\" && : >\"$4/bin/tool\" && exit \"$STATUS\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "micromamba"), []byte(installer), 0o700))
	findTool := func() Program {
		tool, err := find("tool", "tool-1", "tool=1")
		require.NoError(t, err)
		return tool
	}

	t.Setenv("STATUS", "1")
	require.Error(t, findTool().Install(t.Context()))
	require.FileExists(t, findTool().Path)
	require.True(t, findTool().Missing)

	t.Setenv("STATUS", "0")
	require.NoError(t, findTool().Install(t.Context()))
	require.False(t, findTool().Missing)
}
