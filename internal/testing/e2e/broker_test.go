package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/brokertest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const brokerTriggers = `tenants:
  - id: acme
    boards:
      - name: issues
        columns: [{id: open, name: Open}, {id: closed, name: Closed, terminal: true}]
    bots:
      - {name: queue, kind: amqp, url: "%s", secret: {env: BROKER_PASSWORD}, amqp: {routing_key: %s}}
    hooks:
      - {name: github, provider: github, board: issues, columns: {open: open, closed: closed}, secret: {env: E2E_SECRET}}
    subscriptions:
      - {name: feed, on: {kinds: [build.finished]}, bot: queue, order: trigger}
`

func TestW18_BrokerOutage(t *testing.T) {
	t.Parallel()
	brokerOutage(t, brokertest.StartStandIn(t), "--retry-base", "300ms", "--retry-cap", "3s")
}

// brokerOutage stops the broker, sends 50 events, restarts triggerd and starts the broker. It returns how
// long the broker then waited for all launches.
func brokerOutage(t *testing.T, broker brokertest.Broker, serveFlags ...string) time.Duration {
	t.Helper()
	const events = 50
	store := testdb.Store(t)
	flags := []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	serveFlags = append(serveFlags, flags...)
	env := []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret, "BROKER_PASSWORD=" + brokertest.Password}
	apply(t, flags, env, fmt.Sprintf(brokerTriggers, broker.URL(), brokertest.Queue))
	token, errOut, code := chaos.Run(t, env, append([]string{"tokens", "create", "ci", "--tenant", "acme", "--role", "editor"}, flags...)...)
	require.Zero(t, code, errOut)
	launches := func(state trigger.State) []trigger.Effect {
		rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", EffectFilter: trigger.EffectFilter{State: state}, Limit: 2 * events})
		require.NoError(t, err)
		return rows
	}

	first := chaos.Serve(t, env, "alpha", serveFlags...)
	broker.Stop(t)
	sender, err := api.New(api.Params{URL: "http://" + first.Addr, Token: strings.TrimSpace(token)})
	require.NoError(t, err)
	defer sender.Close()
	for i := range events {
		event := map[string]any{"id": fmt.Sprint("build-", i), "kind": "build.finished", "data": map[string]int{"n": i}}
		require.NoError(t, sender.Post(t.Context(), api.Path("tenants", "acme", "events"), event, nil))
	}
	chaos.Eventually(t, "a failed attempt", func() bool { return strings.Contains(first.Logged(), "effect attempt failed") })
	first.Stop(t)
	second := chaos.Serve(t, env, "beta", serveFlags...)
	chaos.Eventually(t, "the others to wait for the first launch", func() bool { return len(launches(trigger.StateWaiting)) == events-1 })

	broker.Start(t)
	back := time.Now()
	chaos.Eventually(t, "all launches", func() bool { return len(launches(trigger.StateDone)) == events })
	took := time.Since(back)
	rows := launches(trigger.StateDone)
	t.Logf("all arrived %s after the broker was back, and %s after the first", took, rows[events-1].DoneAt.Sub(rows[0].DoneAt))
	messages := broker.Take(t)
	require.Len(t, messages, events)
	for i, m := range messages {
		var launch struct {
			Event struct{ Data json.RawMessage }
		}
		require.NoError(t, json.Unmarshal(m.Body, &launch))
		require.JSONEq(t, fmt.Sprintf(`{"n":%d}`, i), string(launch.Event.Data))
		require.Equal(t, rows[i].IdempotencyKey(), m.MessageId)
	}
	require.NotContains(t, first.Logged()+second.Logged(), brokertest.Password)
	return took
}
