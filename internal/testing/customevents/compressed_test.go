package customevents

import (
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
)

func compressed(t *testing.T, format, text string) string {
	t.Helper()
	var out strings.Builder
	var w io.WriteCloser
	switch format {
	case "gzip":
		w = gzip.NewWriter(&out)
	case "zlib":
		w = zlib.NewWriter(&out)
	case "flate":
		w, _ = flate.NewWriter(&out, flate.BestSpeed)
	default:
		return text
	}
	_, err := io.WriteString(w, text)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return out.String()
}

func TestCompressedWebhooks(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), hooks, "SECRET")
	deliver := func(status int, encoding, body, signed string) string {
		return r.deliver(status, "hmac", body, "Content-Encoding", encoding, "X-Hub-Signature-256", hex.EncodeToString(mac(secret, signed)))
	}
	var want []string
	for i, c := range []struct{ encoding, format string }{
		{"gzip", "gzip"}, {"X-GZIP", "gzip"}, {"deflate", "zlib"}, {"deflate", "flate"}, {"identity", ""}, {"UTF-8", ""}, {"gzip", ""},
	} {
		plain := fmt.Sprintf(`{"log":%q}`, strings.Repeat("x", 90_000-i*15_000))
		body := compressed(t, c.format, plain)
		deliver(http.StatusUnauthorized, c.encoding, body, "{}")
		require.Contains(t, deliver(http.StatusOK, c.encoding, body, body), "accepted", c)
		require.Contains(t, deliver(http.StatusOK, c.encoding, body, plain), "duplicate", c)
		want = append(want, plain)
	}
	large := compressed(t, "gzip", "{}"+strings.Repeat(" ", 5<<20))
	require.Contains(t, deliver(http.StatusRequestEntityTooLarge, "gzip", large, large), "also after decompression")
	require.Contains(t, deliver(http.StatusBadRequest, "gzip", large[:40], large[:40]), "not valid gzip")
	require.Contains(t, deliver(http.StatusUnsupportedMediaType, "br", "?", "?"), "Content-Encoding br")

	for _, c := range []struct {
		encoding, body, says string
	}{
		{"gzip", compressed(t, "gzip", `{"id":"1","kind":"ci.failed","data":{"by":"api"}}`), `"duplicate":false`},
		{"gzip", large, `"status":413`},
		{"gzip", large[:40], "not valid gzip"},
		{"zstd", "?", "Content-Encoding zstd"},
	} {
		_, text := r.request(send, c.body, "Authorization", "Bearer "+r.admin, "Content-Encoding", c.encoding)
		require.Contains(t, text, c.says)
	}
	require.Equal(t, append(want, `{"by":"api"}`), logged(t, r.store))
}
