package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW8_UnsafeBotIsAskedOnceWhateverDies: both replicas are killed with
// requests under way to a bot that can't be sent the same twice. A third one
// sends nothing again; a person says of one launch that it came about, and has
// the other sent once more.
func TestW8_UnsafeBotIsAskedOnceWhateverDies(t *testing.T) {
	t.Parallel()
	b := newBot(t)
	store := testdb.Store(t)
	flags := []string{"--mongo-uri", testdb.URI(t), "--database", store.Database().Name()}
	env := []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey(), "E2E_SECRET=" + secret}
	config := strings.Replace(fmt.Sprintf(triggers, b.URL), "secret: {env: E2E_SECRET}}\n    hooks", "replay: unsafe, secret: {env: E2E_SECRET}}\n    hooks", 1)
	require.Contains(t, config, "replay: unsafe")
	hook := apply(t, flags, env, config)
	serveFlags := slices.Concat(patient, flags)
	first, second := chaos.Serve(t, env, "alpha", serveFlags...), chaos.Serve(t, env, "beta", serveFlags...)
	status, _ := deliver(t, first.Addr, hook, payloads(t)["issues.opened"], uuid.NewString())
	require.Equal(t, http.StatusAccepted, status)
	keys := []string{wait.Receive(t, "a launch", b.arrived), wait.Receive(t, "a launch", b.arrived)}
	for _, r := range []*chaos.Replica{first, second} {
		r.Kill()
	}
	expireLeases(t, store, first)
	expireLeases(t, store, second)
	third := chaos.Serve(t, env, "gamma", serveFlags...)
	rows := func() (out []trigger.Effect) {
		rows, err := store.EffectList(t.Context(), trigger.EffectQuery{
			TenantID: "acme", EffectFilter: trigger.EffectFilter{State: trigger.StateReconcile}, Limit: 10,
		})
		require.NoError(t, err)
		return rows
	}
	chaos.Eventually(t, "rows to reconcile", func() bool { return len(rows()) == 2 })
	// A row is written before it is told of.
	chaos.Eventually(t, "both told of", func() bool { return strings.Count(third.Logged(), "effect unconfirmed") == 2 })
	for _, key := range keys {
		require.Len(t, b.Of(key), 1)
	}
	out, errOut, code := chaos.Run(t, env, append([]string{"launches", "ls", "--tenant", "acme", "--state", "reconcile"}, flags...)...)
	require.Zero(t, code, errOut)
	require.Contains(t, out, trigger.ShortID(rows()[0].ID))

	_, errOut, code = chaos.Run(t, env, append([]string{"launches", "resolve", keys[0], "--confirmed", "--run-id", "run-seen"}, flags...)...)
	require.Zero(t, code, errOut)
	out, errOut, code = chaos.Run(t, env, append([]string{"launches", "show", keys[1], "-o", "json"}, flags...)...)
	require.Zero(t, code, errOut)
	var shown struct {
		DeliveryStartedAt time.Time `json:"delivery_started_at"`
	}
	require.NoError(t, json.Unmarshal([]byte(out), &shown))
	force := append([]string{"launches", "resolve", keys[1], "--send-again", "--delivery-started-at", shown.DeliveryStartedAt.Format(time.RFC3339Nano), "--yes"}, flags...)
	_, errOut, code = chaos.Run(t, env, force...)
	require.Zero(t, code, errOut)
	require.Equal(t, keys[1], wait.Receive(t, "a launch", b.arrived))
	_, errOut, code = chaos.Run(t, env, force...)
	require.Equal(t, 1, code, "a force that is sent twice decides once: %s", errOut)
	close(b.release)
	chaos.Eventually(t, "both done", func() bool {
		for _, key := range keys {
			row, err := store.EffectGet(t.Context(), "acme", key)
			require.NoError(t, err)
			if row.State != trigger.StateDone || row.Outcome != trigger.OutcomeLaunched {
				return false
			}
		}
		return true
	})
	require.Len(t, b.Of(keys[0]), 1)
	bodies := b.Of(keys[1])
	require.Len(t, bodies, 2)
	require.Equal(t, bodies[0], bodies[1], "the same bytes under the same key")
}
