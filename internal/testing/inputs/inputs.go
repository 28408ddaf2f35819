// Package inputs tells Go's test cache about files that a test uses through another process.
//
// The cache records the files that the test's own process opens, and repeats a result while those files
// are unchanged. It does not see what a child process reads, such as the sources of `go build`.
package inputs

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Root is the repository's root, or "." outside a repository. It is resolved at startup, before a test
// can change the working directory.
var Root = moduleRoot()

func moduleRoot() string {
	at, err := os.Getwd()
	for ; err == nil && at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, "go.mod")); err == nil {
			return at
		}
	}
	return "."
}

// Files makes the test's result depend on files and directory trees, whose paths are relative to Root.
func Files(tb testing.TB, paths ...string) {
	tb.Helper()
	for _, path := range paths {
		// The cache records the size and the time of every entry of a directory that was listed.
		err := filepath.WalkDir(filepath.Join(Root, path), func(_ string, _ fs.DirEntry, err error) error { return err })
		require.NoError(tb, err)
	}
}

// EnvSources is the variable in which `make test` passes a hash of the sources, without tests and the manual's pages.
const EnvSources = "TRIGGERD_TEST_SOURCES"

// GoSources makes the test's result depend on all Go code that is no test. Call it before you run the go command.
func GoSources(tb testing.TB) {
	tb.Helper()
	if os.Getenv(EnvSources) != "" { // the cache records the value
		return
	}
	Files(tb, "go.mod", "go.sum", "cmd", "docs", "internal", "pkg")
}
