package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
)

// Streams share what was rendered, but not one visitor's error.
func TestLiveCacheSharesNoError(t *testing.T) {
	t.Parallel()
	var cache liveCache
	first, second := cache.reader(), cache.reader()
	_, err := first.get(liveKey{}, func() ([]byte, error) { return nil, &client.Error{Status: http.StatusUnauthorized} })
	require.Error(t, err)
	out, err := second.get(liveKey{}, func() ([]byte, error) { return []byte("card"), nil })
	require.NoError(t, err)
	require.Equal(t, "card", string(out))
}

func TestLiveCacheSharesNothingOlderThanThePage(t *testing.T) {
	t.Parallel()
	var cache liveCache
	column := "doing"
	shown := func(stream *liveReader, message byte) string {
		var key liveKey
		key.text[0] = message
		out, err := stream.get(key, func() ([]byte, error) { return []byte(column), nil })
		require.NoError(t, err)
		return string(out)
	}
	first, second := cache.reader(), cache.reader()
	shown(first, 'a')
	shown(first, 'b')
	column = "done"
	require.Equal(t, "doing", shown(second, 'a'), "open streams share a rendering")
	require.Equal(t, "done", shown(cache.reader(), 'a'), "this page was loaded after the move")
	require.Equal(t, "done", shown(second, 'c'))
	require.Equal(t, "done", shown(second, 'b'), "this page has got the move")
}
