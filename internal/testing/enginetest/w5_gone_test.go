package enginetest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW5_AWebhookThatIsGoneIsPausedAndLosesNoLaunch(t *testing.T) {
	t.Parallel()
	t.Run("a fixed URL", func(t *testing.T) { respondWith410(t, "http://bot.invalid", 1) })
	t.Run("a URL for each card", func(t *testing.T) { respondWith410(t, "http://bot.invalid/cards/${card.name}", 8) })
}

// respondWith410 fires eight launches, of which wantSent must reach the bot.
func respondWith410(t *testing.T, url string, wantSent int32) {
	t.Helper()
	var back atomic.Bool
	var sent atomic.Int32
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if back.Load() {
			return trigger.Launched{}, nil
		}
		sent.Add(1)
		return trigger.Launched{}, &trigger.LaunchError{Message: "bot.invalid returned 410 Gone", Status: 410, Definite: true, Permanent: true}
	}, func(t *testing.T, r *Replica) {
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: Tenant, ID: "bot", BotSpec: trigger.BotSpec{URL: url}, Secret: "s", Revision: 1}))
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		for i := range 8 {
			r.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
			Pass(10 * time.Second)
		}
		require.Equal(t, wantSent, sent.Load(), url)
		if wantSent > 1 {
			return
		}
		require.Contains(t, r.Kinds(t), "bot.paused")
		back.Store(true)
		_, err := r.Dead.Resume(t.Context(), Tenant, "bot")
		require.NoError(t, err)
		Pass(5 * time.Minute)
		require.Equal(t, 7, r.Count(t, trigger.StateDone))
		require.Equal(t, 1, r.Count(t, trigger.StateFailed))
	})
}
