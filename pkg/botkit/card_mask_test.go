package botkit

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLabelMasksSecrets(t *testing.T) {
	t.Parallel()
	bodies := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
	}))
	t.Cleanup(server.Close)
	run, err := newRun("key", []byte(`{"report_url": "`+server.URL+`/r/acme/1/ship/0/mac", "card": {"id": "c"}}`), 0, 0, "hunter2hunter2")
	require.NoError(t, err)
	add := []string{"seen", "db:hunter2hunter2"}
	require.NoError(t, run.Label(t.Context(), add, []string{"wip"}))
	require.JSONEq(t, `{"add": ["seen", "db:***"], "remove": ["wip"]}`, <-bodies)
	require.Equal(t, "db:hunter2hunter2", add[1], "the caller's list is unchanged")
}
