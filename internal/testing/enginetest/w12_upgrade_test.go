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
	Virtual(t, func(_ context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		bodies[l.Key] = l.Body
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Replicas().Save(t.Context(), &trigger.Replica{Name: "old", At: r.Store.Now(), Revision: 1}))
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s", "bot", "go")
		r.Subscribe(t, Tenant, "migrated~0b6f3c1e-6f0a-4d55-9c53-1a2b3c4d5e6f~0", "bot", "first-release")
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "go")
		Pass(time.Second)
		r.CreateCard(t, Tenant, "c2", "first-release")
		Pass(time.Hour)
		r.CreateCard(t, Tenant, "c3", "go")
		Pass(time.Second)

		rows := r.Rows(t, Tenant)
		require.Regexp(t, `"args":\{\}\}$`, bodies[rows[0].ID])
		require.Contains(t, bodies[rows[1].ID], `"vars":{}`, "0.1.0 has sent it")
		require.Contains(t, bodies[rows[2].Key], `"vars":{}`, "the old replica is gone")
	})
}
