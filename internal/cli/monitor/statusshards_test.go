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

func TestT6_StatusReadsNothingElseWhileAShardIsDown(t *testing.T) {
	t.Setenv(call.TokenEnv, "trg_test")
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"troubles":[{"kind":"shard_down","severity":"critical"}]}`)
	}))
	t.Cleanup(server.Close)
	for _, tenant := range []string{"", "acme"} {
		var out strings.Builder
		status := StatusCmd{Tenant: tenant}
		status.Server = server.URL
		status.Output = "table"
		require.ErrorIs(t, status.Run(t.Context(), output.Streams{Out: &out, Err: io.Discard}), exit.ErrTroubles)
		require.Contains(t, out.String(), "a shard of the database doesn't respond")
		require.EqualValues(t, 1, requests.Swap(0))
	}
}
