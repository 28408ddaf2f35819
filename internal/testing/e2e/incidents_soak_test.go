//go:build soak

package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const incidentsFile = `tenants:
  - id: acme
    boards: [{name: work, columns: [{id: todo}, {id: done, terminal: true}]}]
    bots:
      - {name: slack, kind: slack, url: "%[1]s/chat/${secret}", secret: {env: SLACK}}
      - {name: billing, url: "%[1]s/billing", secret: {env: E2E_SECRET}}
      - {name: mailer, url: "http://127.0.0.1:%[2]d/", secret: {env: E2E_SECRET}}
    connections:
      - {name: gitea, provider: gitea, repositories: ["%[3]s"], board: work, columns: {open: todo, closed: done}, secret: {env: E2E_SECRET}, token: {env: TOKEN}}
    triggers:
      - {name: tell-ops, on: {kinds: [triggerd.problem_opened, triggerd.problem_cleared]}, bot: slack}
      - {name: bill, on: {kinds: [order.placed, order.refunded]}, bot: billing, max_per_minute: 0}
      - {name: mail, on: {kinds: [order.shipped]}, bot: mailer}
      - {name: noisy, on: {kinds: [order.viewed]}, bot: billing, max_per_minute: 2}
`

// Two replicas with default timing, one of which is killed, tell a chat of five incidents (W30, alerts).
func TestSoakGiteaIncidents(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var messages []string
	var repaired, chatDown, turnedAway atomic.Bool
	mux := http.NewServeMux()
	mux.HandleFunc("/chat/", func(w http.ResponseWriter, r *http.Request) {
		if chatDown.Load() {
			turnedAway.Store(true)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		var message struct{ Text string }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&message))
		mu.Lock()
		defer mu.Unlock()
		messages = append(messages, message.Text)
	})
	mux.HandleFunc("/billing", func(w http.ResponseWriter, r *http.Request) {
		var body trigger.LaunchBody
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&body))
		switch {
		case body.Event.Kind == "order.refunded":
			http.Error(w, "refunds are disabled", http.StatusBadRequest)
		case body.Event.Kind == "order.placed" && !repaired.Load():
			http.Error(w, fmt.Sprint("no invoice ", body.Event.Seq), http.StatusUnprocessableEntity)
		}
	})
	bots := httptest.NewServer(mux)
	t.Cleanup(bots.Close)
	heard := func(pattern string) {
		t.Helper()
		began := time.Now()
		chaos.Eventually(t, pattern, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return slices.ContainsFunc(messages, regexp.MustCompile(pattern).MatchString)
		})
		t.Logf("waited %s for %s", time.Since(began).Round(time.Second), pattern)
	}

	gitea := giteatest.StartGitea(t)
	repo := gitea.Repo(t)
	issue := repo.Open(t, giteatest.Owner, "Checkout is slow")
	store := testdb.Store(t)
	flags := []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	env := []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret, "SLACK=T0001/B0001/abcdefghijklmnop", "TOKEN=" + gitea.Token(t, giteatest.Robot, "all")}
	apply(t, flags, env, fmt.Sprintf(incidentsFile, bots.URL, freeport.Port(t), repo.Page()))
	victim := chaos.Serve(t, env, "alpha", flags...)
	survivor := chaos.Serve(t, env, "beta", flags...)
	cli := func(args ...string) string {
		t.Helper()
		out, errOut, code := chaos.Run(t, env, slices.Concat(args, flags, []string{"--tenant", "acme"})...)
		require.Zero(t, code, errOut)
		return out + errOut
	}
	_, token, err := api.TokenCreate(t.Context(), store, api.TokenParams{Name: "shop", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	send := func(n int, kind string) {
		t.Helper()
		for range n {
			body := strings.NewReader(fmt.Sprintf(`{"id":%q,"kind":%q}`, uuid.NewString(), kind))
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+survivor.Addr+"/v1/tenants/acme/events", body)
			require.NoError(t, err)
			req.Header.Set("Authorization", "Bearer "+token)
			resp, err := client.Do(req)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, http.StatusAccepted, resp.StatusCode)
		}
	}
	rowsIn := func(state trigger.State) int {
		rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: state}, Limit: 1000}.Select(trigger.ViewStatus))
		require.NoError(t, err)
		return len(rows)
	}

	send(20, "order.shipped")
	send(150, "order.placed")
	heard(`Problem.* of billing failed: .*422.*no invoice`)
	// Slack can't detect the repetition of a request that is in flight at the kill.
	chaos.Eventually(t, "the message's result", func() bool { return rowsIn(trigger.StateDone) > 0 })
	victim.Kill()
	send(75, "order.placed")
	send(1, "order.refunded")
	send(75, "order.placed")
	heard(`Problem.* 1 launch of billing failed: .*refunds are disabled`)

	chatDown.Store(true)
	send(10, "order.viewed")
	chaos.Eventually(t, "a message for the chat", turnedAway.Load)
	chatDown.Store(false)
	heard(`Problem.* trigger noisy is paused`)
	heard(`Problem.* of mailer .*refused`)

	chaos.Eventually(t, "all failures", func() bool { return rowsIn(trigger.StateFailed) == 301 })
	gitea.RevokeTokens(t, giteatest.Robot)
	cli("cards", "move", issue.Name(), "done")
	heard(`Problem.* connection gitea`)

	repaired.Store(true)
	retry := []string{"launches", "retry", "--all", "--state", "failed", "--bot", "billing"}
	digest := regexp.MustCompile(`--digest[ =](\w+)`).FindStringSubmatch(cli(retry...))
	require.NotEmpty(t, digest)
	cli(append(retry, "--digest", digest[1])...)
	heard(`Cleared.* of billing failed: .*no invoice`)
	survivor.Stop(t)
	mu.Lock()
	defer mu.Unlock()
	t.Log(strings.Join(messages, "\n"))
	require.Len(t, messages, 6)
}
