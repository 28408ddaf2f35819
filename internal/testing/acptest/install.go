package acptest

import (
	"os"
	"path/filepath"

	"github.com/stretchr/testify/require"
)

// Installed returns a directory for PATH that a sandbox shows without any flag. It has a copy of Bin.
func (a *Agent) Installed() string {
	a.t.Helper()
	bin := filepath.Join(a.t.TempDir(), "bin")
	require.NoError(a.t, os.CopyFS(bin, os.DirFS(a.Bin)))
	return bin
}
