//go:build soak

package e2e_test

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
)

// While the primary applies writes that nobody confirms, no write reports success, and the commands name the cause.
func TestSoakFailoverWithoutAMajority(t *testing.T) {
	rs := testdb.StartReplicaSet(t, testdb.ReplicaSetParams{Members: 3})
	w := newWorkload(t, chaos.Binary, rs.User("triggerd"))
	server := "http://" + w.serve(chaos.Binary, "one").Addr
	expect := func(status int, text, method, path, body string) {
		req, err := http.NewRequestWithContext(t.Context(), method, server+"/v1/tenants/acme/"+path, strings.NewReader(body))
		if err != nil {
			t.Error(err)
			return
		}
		req.Header.Set("Authorization", "Bearer "+w.token)
		req.Header.Set("Content-Type", "application/json")
		resp, err := client.Do(req)
		if err != nil {
			t.Error(err)
			return
		}
		defer func() { _ = resp.Body.Close() }()
		got, _ := io.ReadAll(resp.Body)
		assert.Equal(t, status, resp.StatusCode, "%s %s", path, body)
		assert.Contains(t, string(got), text, "%s %s", path, body)
	}
	unconfirmed := func(method, path, body string) {
		expect(http.StatusServiceUnavailable, "may still apply", method, path, body)
	}
	var checks sync.WaitGroup
	checkCommands := func() {
		remote := []string{"TRIGGERD_SERVER=" + server, "TRIGGERD_TOKEN=" + w.token}
		for _, c := range []struct {
			name string
			env  []string
		}{{"doctor", w.env}, {"status", w.env}, {"status", remote}} {
			checks.Go(func() {
				out, errOut, code := chaos.RunBinary(t, chaos.Binary, c.env, c.name)
				t.Logf("%s: %s%s", c.name, out, errOut)
				assert.Equal(t, 3, code, c.name)
				assert.Contains(t, out, "database has no majority", c.name)
				assert.NotContains(t, out, "no server is running", c.name)
			})
		}
		checks.Wait()
	}
	const card, todo, ready = "cards/work-1", `{"column":"todo"}`, `{"column":"ready"}`
	expect(http.StatusCreated, "work-1", http.MethodPost, "cards", `{"board":"work","column":"todo","title":"A"}`)
	expect(http.StatusOK, "todo", http.MethodPost, card+"/move", todo)
	require.NoError(t, w.store.MajorityAwait(t.Context(), w.tenant))

	resume := rs.StopReplication()
	unconfirmed(http.MethodPost, card+"/move", ready)
	expect(http.StatusOK, "todo", http.MethodGet, card, "")
	checks.Go(func() { unconfirmed(http.MethodPost, card+"/move", todo) })
	checks.Go(func() { unconfirmed(http.MethodPost, card+"/labels", `{"remove":["absent"]}`) })
	checks.Go(func() { unconfirmed(http.MethodPatch, card, `{"title":"A"}`) })
	checks.Go(func() { unconfirmed(http.MethodDelete, "pause", "") })
	checks.Go(func() { assert.Error(t, w.store.MajorityAwait(t.Context(), w.tenant)) })
	checkCommands()

	resume()
	expect(http.StatusOK, "todo", http.MethodPost, card+"/move", todo)
	require.NoError(t, w.store.MajorityAwait(t.Context(), w.tenant))
	expect(http.StatusOK, "todo", http.MethodGet, card, "")
	w.run(chaos.Binary, "doctor")

	rs.KillSecondaries()
	checkCommands()
}
