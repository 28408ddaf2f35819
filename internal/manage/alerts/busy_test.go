package alerts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW35_ALaunchThatIsAlwaysBusyIsAnnounced(t *testing.T) {
	seldomWatched(t, func(t *testing.T, w *world) {
		now := w.store.Now()
		row := enginetest.Effect(1000, trigger.LaneBot("bot"), now.Add(time.Hour))
		row.BotID = "bot"
		row.Busy = trigger.BusyStreak{Since: now.Add(-50 * time.Minute), Count: 12}
		_, err := w.store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{row})
		require.NoError(t, err)
		w.expect(9 * time.Minute)
		w.expect(5*time.Minute, `^opened always_busy 1: launch 1000/s1 of bot rejected for over an hour: .* since 1999-12-31T23:10:00Z\. Fix the receiver, or discard`)

		_, err = w.Dead.Decide(t.Context(), trigger.Decision{TenantID: tenant, EffectID: row.ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		w.expect(10*time.Minute, "^cleared always_busy")
	})
}
