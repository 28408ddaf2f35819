package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica of 0.2.0 sends no empty vars. If it dies after sending, the next attempt has to render the same bytes.
func TestW12_ALaunchThatVersion020MaySendHasItsBody(t *testing.T) {
	bodies := make(map[string]string) // by key
	virtual(t, func(_ context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		bodies[l.Key] = l.Body
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *replica) {
		require.NoError(t, r.store.Replicas().Save(t.Context(), &trigger.Replica{Name: "old", At: r.store.Now(), Revision: 1}))
		r.bot(t, tenant, "bot")
		r.subscribe(t, tenant, "s", "bot", "go")
		r.subscribe(t, tenant, "migrated~0b6f3c1e-6f0a-4d55-9c53-1a2b3c4d5e6f~0", "bot", "first-release")
		r.start(t)
		r.card(t, tenant, "c1", "go")
		pass(time.Second)
		r.card(t, tenant, "c2", "first-release")
		pass(time.Hour)
		r.card(t, tenant, "c3", "go")
		pass(time.Second)

		rows := r.rows(t, tenant)
		require.Regexp(t, `"args":\{\}\}$`, bodies[rows[0].ID])
		require.Contains(t, bodies[rows[1].ID], `"vars":{}`, "0.1.0 has sent it")
		require.Contains(t, bodies[rows[2].Key], `"vars":{}`, "the old replica is gone")
	})
}
