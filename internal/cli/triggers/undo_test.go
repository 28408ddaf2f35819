package triggers

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/manage/undo"
)

func TestUndo_ShowsProgressAfterEachStep(t *testing.T) {
	t.Parallel()
	steps := map[string]undo.Summary{
		"":  {Discarded: 7, Next: "a"},
		"a": {Cards: 800, Percent: 40, Next: "b"},
		"b": {Cards: 1200, Percent: 100},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		assert.NoError(t, json.NewEncoder(w).Encode(steps[r.URL.Query().Get("continue")]))
	}))
	t.Cleanup(server.Close)
	api, err := client.New(client.Params{URL: server.URL})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	var out, notes strings.Builder
	a := &call.APIClient{Client: api, Streams: output.Streams{Out: &out, Err: &notes}}
	c := &subsUndoCmd{Since: new("2h"), Yes: true}
	require.NoError(t, c.undo(t.Context(), a, call.TenantPath("acme", "subscriptions", "sweep")))
	require.Regexp(t, `(?s)reading the log: 40%, 800 cards to restore.*stopping the trigger: 7 actions discarded.*restored 800 of 2,?000 cards`, notes.String())
}
