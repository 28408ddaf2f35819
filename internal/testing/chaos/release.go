package chaos

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// PreviousRelease is the commit of the latest release.
const PreviousRelease = "990f7d38f"

// building lets one test build at a time. Concurrent builds would each compile every package, and later ones use the cache.
var building sync.Mutex

// BuildRelease builds a commit from the repository's history, and returns the binary's path.
// TRIGGERD_TEST_RELEASED may name the binary of PreviousRelease.
func BuildRelease(t *testing.T, commit string) string {
	t.Helper()
	if binary := os.Getenv("TRIGGERD_TEST_RELEASED"); binary != "" && commit == PreviousRelease {
		return binary
	}
	const script = `git -C "$(git rev-parse --show-toplevel)" archive -o "$2/source.tar" "$1"
		cd "$2"
		tar -xf source.tar
		go build -buildvcs=false -o triggerd ./cmd/triggerd`
	building.Lock()
	defer building.Unlock()
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", commit, dir).CombinedOutput()
	require.NoError(t, err, "build %s: %s", commit, out)
	return filepath.Join(dir, "triggerd")
}
