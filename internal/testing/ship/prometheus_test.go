//go:build soak

package ship

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/testdb"
)

const dashboardTenant = `tenants:
  - id: home
    boards: [{name: work, columns: [{id: todo}, {id: done}]}]
    bots: [{name: practice, kind: echo}]
    hooks: [{name: github, provider: github, board: work, columns: {open: todo, closed: done}, secret: {env: TRIGGERD_SEAL_KEY}}]
    subscriptions: [{name: greet, on: {board: work, kinds: [card.created]}, bot: practice}]
`

// hasData reports whether a query returns a number. It fails the test if Prometheus rejects the query.
func hasData(t *testing.T, prometheus, query string) bool {
	t.Helper()
	res, err := http.Get("http://" + prometheus + "/api/v1/query?query=" + url.QueryEscape(query))
	if err != nil {
		return false
	}
	defer func() { _ = res.Body.Close() }()
	require.NotEqual(t, http.StatusBadRequest, res.StatusCode, query)
	type sample struct{ Value [2]json.RawMessage }
	var body struct{ Data struct{ Result []sample } }
	return json.NewDecoder(res.Body).Decode(&body) == nil &&
		slices.ContainsFunc(body.Data.Result, func(s sample) bool { return string(s.Value[1]) != `"NaN"` })
}

// Each query of the dashboard returns data from a Prometheus that scrapes a working replica.
func TestSoakDashboard(t *testing.T) {
	dir := t.TempDir()
	triggerd := filepath.Join(dir, "triggerd")
	run(t, "go", "build", "-ldflags", "-s -w", "-o", triggerd, "./cmd/triggerd")
	store := []string{"--mongo-uri", testdb.URI(t), "--database", testdb.Name(t)}
	command := func(args ...string) string {
		return run(t, "env", slices.Concat([]string{"-i", "TRIGGERD_SEAL_KEY=" + strings.Repeat("ab", 32), triggerd}, args, store)...)
	}
	command("apply", "--file", write(t, "triggers.yaml", dashboardTenant))
	replica := freeport.Address(t)
	daemon(t, "env", slices.Concat([]string{"-i", "TRIGGERD_SEAL_KEY=" + strings.Repeat("ab", 32), triggerd, "serve", "--listen", replica}, store)...)
	prometheus := freeport.Address(t)
	config := fmt.Sprintf("scrape_configs: [{job_name: boards, scrape_interval: 1s, static_configs: [{targets: [%q]}]}]", replica)
	daemon(t, "prometheus", "--config.file", write(t, "prometheus.yaml", config), "--storage.tsdb.path", dir+"/data", "--web.listen-address", prometheus)

	variables := strings.NewReplacer("$job", "boards", "$__rate_interval", "1m")
	empty := dashboardQueries(t)
	for began := time.Now(); len(empty) > 0; time.Sleep(time.Second) {
		require.Less(t, time.Since(began), patience, "no data for %q", empty)
		command("cards", "create", "--tenant", "home", "--board", "work", "--column", "todo", "A card")
		if res, err := http.Post("http://"+replica+"/v1/tenants/home/hooks/github", "application/json", strings.NewReader("{}")); err == nil {
			require.NoError(t, res.Body.Close())
		}
		empty = slices.DeleteFunc(empty, func(query string) bool { return hasData(t, prometheus, variables.Replace(query)) })
	}
	require.False(t, hasData(t, prometheus, `sum(triggerd_no_such_metric{job="boards"})`))
}
