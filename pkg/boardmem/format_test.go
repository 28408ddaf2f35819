package boardmem_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestFormat_IsCheckedBeforeTheFirstWrite(t *testing.T) {
	t.Parallel()
	for marker, want := range map[string]error{"3": storeformat.ErrUnsupported, "1": storeformat.ErrUnsupported, "two": boardmem.ErrDamaged} {
		path := filepath.Join(t.TempDir(), "triggerd.db")
		store, err := boardmem.Open(path)
		require.NoError(t, err)
		require.NoError(t, store.Close())

		db, err := bbolt.Open(path, 0o600, nil)
		require.NoError(t, err)
		require.NoError(t, db.Update(func(tx *bbolt.Tx) error {
			bucket := tx.Bucket([]byte("schema"))
			require.NotNil(t, bucket, "a new file has no marker")
			require.Equal(t, "2", string(bucket.Get([]byte("format"))))
			return bucket.Put([]byte("format"), []byte(marker))
		}))
		require.NoError(t, db.Close())
		before, err := os.ReadFile(path)
		require.NoError(t, err)

		_, err = boardmem.Open(path)
		require.ErrorIs(t, err, want, marker)
		_, err = boardmem.Read(path)
		require.ErrorIs(t, err, want, marker)
		after, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, before, after, "the rejected file was changed")
	}
}
