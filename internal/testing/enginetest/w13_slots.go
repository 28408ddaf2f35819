package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A launch without a clear response keeps its slot for the bot's silent_after. Then the slot is freed,
// and the bot's other launches continue.
func (b *Bundle) TestW13_ASlotInDoubtIsFreed(t *testing.T) {
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: Tenant, ID: "bot1", Secret: "s", Revision: 1,
		BotSpec: trigger.BotSpec{URL: "http://bot.invalid/", Reports: true, Replay: trigger.ReplayUnsafe, RunningMax: 1, SilentAfter: "1m"},
	}))
	b.Subscribe(t, "s1", "go")
	launch := func(cardID string) {
		b.Create(t, cardID, "open", "go")
		b.Relayed(t, cardID)
		b.Drain(t)
		b.Work(t, 1)
	}
	b.Launches.err = &trigger.LaunchError{Message: "the connection was closed"}
	launch("first")
	first := b.Rows(t)[0]
	require.Equal(t, trigger.StateReconcile, first.State)
	require.NotEmpty(t, first.Slot)

	b.Launches.err = nil
	b.Pass(80 * time.Second)
	launch("second")
	rows := b.Rows(t)
	require.Empty(t, rows[0].Slot)
	require.Equal(t, trigger.StateRunning, rows[1].State)
}
