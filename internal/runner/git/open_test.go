package git

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOpenRejectsALineBreakInThePath(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	_, err := Tree{Dir: dir}.Run(t.Context(), "init", "--quiet", "two\nlines")
	require.NoError(t, err)
	_, err = Open(t.Context(), dir+"/two\nlines")
	require.ErrorContains(t, err, "has a line break")
}
