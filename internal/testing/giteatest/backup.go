package giteatest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// Backup copies the database of a real Gitea, and returns the function that restores the copy. Both restart Gitea.
func (s *Server) Backup(tb testing.TB) (restore func()) {
	tb.Helper()
	saved := make(map[string][]byte)
	s.Without(func() {
		files, err := filepath.Glob(s.database + "*") // with the write-ahead log
		require.NoError(tb, err)
		for _, file := range files {
			saved[file], err = os.ReadFile(filepath.Clean(file))
			require.NoError(tb, err)
		}
	})
	return func() {
		s.Without(func() {
			for file, content := range saved {
				require.NoError(tb, os.WriteFile(file, content, 0o600))
			}
		})
	}
}
