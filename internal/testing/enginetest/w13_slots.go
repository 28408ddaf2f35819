package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A launch without a clear response keeps its slot for the bot's silent_after. Then the slot is freed,
// and the bot's other launches continue.
func (b *bundle) TestW13_ASlotInDoubtIsFreed(t *testing.T) {
	require.NoError(t, b.real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: tenant, ID: "bot1", Secret: "s", Revision: 1,
		BotSpec: trigger.BotSpec{URL: "http://bot.invalid/", Reports: true, Replay: trigger.ReplayUnsafe, RunningMax: 1, SilentAfter: "1m"},
	}))
	b.subscribe(t, "s1", "go")
	launch := func(cardID string) {
		b.create(t, cardID, "open", "go")
		b.relayed(t, cardID)
		b.drain(t)
		b.work(t, 1)
	}
	b.launches.err = &trigger.LaunchError{Message: "the connection was closed"}
	launch("first")
	first := b.rows(t)[0]
	require.Equal(t, trigger.StateReconcile, first.State)
	require.NotEmpty(t, first.Slot)

	b.launches.err = nil
	b.pass(80 * time.Second)
	launch("second")
	rows := b.rows(t)
	require.Empty(t, rows[0].Slot)
	require.Equal(t, trigger.StateRunning, rows[1].State)
}
