package boardmem

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
)

// A copy that was taken during a write can have any page in place of its list of free pages.
func TestReadChecksTheFreeList(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	s, err := resume(path)
	require.NoError(t, err)
	size := s.db.Info().PageSize
	var list, root int
	require.NoError(t, s.db.View(func(tx *bbolt.Tx) error {
		root = int(tx.Cursor().Bucket().Root())
		for id := range int(tx.Size()) / size {
			if page, err := tx.Page(id); err == nil && page.Type == "freelist" {
				list = id
			}
		}
		return nil
	}))
	require.NoError(t, s.Close())
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	for name, damage := range map[string]func(page []byte){
		"another page": func(page []byte) { copy(page[8:size], whole[root*size+8:]) },
		"an older list, with a page that is in use": func(page []byte) {
			binary.NativeEndian.PutUint16(page[10:], 1)
			binary.NativeEndian.PutUint64(page[pageHeader:], uint64(root))
		},
	} {
		data := slices.Clone(whole)
		damage(data[list*size:])
		damaged := filepath.Join(t.TempDir(), "copy.db")
		require.NoError(t, os.WriteFile(damaged, data, 0o600))
		_, err := Read(damaged)
		require.ErrorIs(t, err, ErrDamaged, name)
	}
}
