package pages_test

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Launches that failed are sent again: one first, and the others once it has started.
func TestFailedLaunchesAreSentAgain(t *testing.T) {
	t.Parallel()
	s := start(t)
	var away atomic.Bool
	away.Store(true)
	bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if away.Load() {
			http.Error(w, "out of credit", http.StatusPaymentRequired)
		}
	}))
	t.Cleanup(bot.Close)
	api := s.api(t)
	type object map[string]any
	for _, c := range []struct {
		kind string
		body object
	}{
		{"boards", object{"name": "work", "columns": []object{{"id": "ready", "name": "Ready"}}}},
		{"bots", object{"name": "fixer", "url": bot.URL}},
		{"subscriptions", object{"name": "ship", "bot": "fixer", "on": object{"board": "work", "to": "ready"}}},
		{"cards", object{"board": "work", "column": "ready", "title": "One"}},
		{"cards", object{"board": "work", "column": "ready", "title": "Two"}},
		{"cards", object{"board": "work", "column": "ready", "title": "Three"}},
	} {
		if c.kind == "boards" {
			require.NoError(t, api.Create(t.Context(), client.Path("tenants"), object{"id": "acme", "name": "acme"}, nil))
		}
		require.NoError(t, api.Create(t.Context(), client.Path("tenants", "acme", c.kind), c.body, nil))
	}
	require.Eventually(t, func() bool {
		var list ops.CauseList
		_, err := api.Get(t.Context(), client.Path("tenants", "acme", "effects", "causes"), nil, &list)
		return err == nil && len(list.Causes) == 1 && list.Causes[0].Count == 3
	}, wait.Deadline, 50*time.Millisecond)
	away.Store(false)

	p := s.open(t, "/w/acme/attention")
	p.See("h2", "402 Payment Required: out of credit")
	p.Click(".cause button", "Retry 3")
	p.Click(".ask button", "Retry")
	p.See(".ask .lead", "Started")
	p.See(".ask h2", "Retry 2 launches of fixer")
	p.Click(".ask button", "Retry")
	p.See("h2", "Nothing needs attention")
	p.Go(s.URL + "/w/acme/runs")
	p.Count(3, ".rows .done")
}
