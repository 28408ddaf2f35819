package triggersfile

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/clitest"
)

func TestPostOutlastsTheTimeoutOfOtherCalls(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, err := io.WriteString(w, "{}")
		assert.NoError(t, err)
	}))
	defer server.Close()
	file, err := Read(clitest.WriteTriggers(t, "tenants: [{id: acme}]"))
	require.NoError(t, err)

	for _, dryRun := range []bool{true, false} {
		impatient, err := client.New(client.Params{URL: server.URL, Timeout: time.Nanosecond})
		require.NoError(t, err)
		_, err = file.Post(t.Context(), &call.APIClient{Client: impatient}, "", api.ApplyBody{File: file.Text, DryRun: dryRun})
		require.NoError(t, err, "dry run: %v", dryRun)
		impatient.Close()
	}
}
