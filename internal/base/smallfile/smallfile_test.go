package smallfile

import (
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALargeInputIsNotReadWhole(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer func() { _ = r.Close() }()
	_, err = io.WriteString(w, "0123456789")
	require.NoError(t, err)
	require.NoError(t, w.Close())

	_, err = ReadOpen(r, 4)
	require.ErrorContains(t, err, "too large: at most 4 bytes")
	rest, err := ReadOpen(r, 5)
	require.NoError(t, err)
	require.Equal(t, "56789", string(rest))
}
