package clitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

// EnterClone changes to a new clone with a runner's file, and returns its directory.
func EnterClone(t *testing.T, file string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	forgetest.Shell(t, dir, `git init -q --template=; git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m Start`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".git", "triggerd.yaml"), []byte(file), 0o600))
	t.Chdir(dir)
	return dir
}
