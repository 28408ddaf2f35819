package monitor

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

func TestStatusOfAServerWithoutAMajority(t *testing.T) {
	t.Setenv(call.TokenEnv, "trg_test")
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/problem+json")
		w.Header().Set("Retry-After", "0")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"title":"Service Unavailable","status":503,"code":"no_majority"}`)
	}))
	t.Cleanup(server.Close)
	for format, want := range map[string]string{"table": "✗ the database has no majority", "json": `"no_majority"`} {
		var out strings.Builder
		var status StatusCmd
		status.Server = server.URL
		status.Output = format
		require.ErrorIs(t, status.Run(t.Context(), output.Streams{Out: &out, Err: io.Discard}), exit.ErrTroubles)
		require.Contains(t, out.String(), want)
		require.EqualValues(t, 1, requests.Swap(0), "the request is not retried")
	}
}
