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
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s", "bot", "go")
		const migrated = "migrated~0b6f3c1e-6f0a-4d55-9c53-1a2b3c4d5e6f~0"
		r.Subscribe(t, Tenant, migrated, "bot", "first-release")
		r.CreateCard(t, Tenant, "c1", "go")
		r.CreateCard(t, Tenant, "c2", "first-release")
		events, err := r.Store.EventList(t.Context(), Tenant, 0, 2)
		require.NoError(t, err)
		require.Len(t, events, 2)
		for i, id := range []string{"s", migrated} { // the rows as those versions have stored them, without a key
			e := &events[i]
			_, err := r.Store.EffectMaterialize(t.Context(), Tenant, []trigger.Effect{{
				ID: trigger.EffectID(e.ID(), id), TenantID: Tenant, Kind: trigger.KindLaunch, Lane: trigger.LaneBot("bot"), State: trigger.StatePending,
				SubscriptionID: id, SubscriptionRevision: 1, BotID: "bot", EventSeq: e.Seq, CardID: e.CardID, CardRev: e.CardRev, Event: *e,
				NotBefore: r.Store.Now(), CreatedAt: r.Store.Now(), UpdatedAt: r.Store.Now(),
			}})
			require.NoError(t, err)
		}
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c3", "go")
		Pass(time.Minute)

		rows := r.Rows(t, Tenant)
		require.Regexp(t, `"args":\{\}\}$`, bodies[rows[0].ID])
		require.Contains(t, bodies[rows[1].ID], `"vars":{}`, "0.1.0 has sent it")
		require.Contains(t, bodies[rows[2].Key], `"vars":{}`, "a row of this version")
	})
}
