package docs

import (
	"io/fs"
	"os"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/web/manual"
)

func TestAllPagesButThoseForContributorsAreEmbedded(t *testing.T) {
	t.Parallel()
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			_, missing := fs.Stat(Files, name)
			require.Equal(t, manual.IsForContributors(name), missing != nil, name)
		}
		return err
	}))
}
