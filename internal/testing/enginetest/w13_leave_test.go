package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A launch that a worker cancels after claiming it must not keep its slot. For a pull bot, that would
// also block the card's next launch.
func TestW13_CancelledLaunchFreesItsSlot(t *testing.T) {
	InLeaveWorld(t, "pull bot", func(t *testing.T, w *LeaveWorld) {
		w.onReady(trigger.LeaveCancel)
		w.Move("ready")
		w.Drain(t, Tenant)
		_, err := w.Board.Change(t.Context(), Tenant, "c1", EditBy(Mona, tracker.Edit{Column: "open"}))
		require.NoError(t, err)
		require.NoError(t, w.Worker.Start(t.Context()))
		defer w.Worker.Stop()
		require.Empty(t, w.Fetch(t, "one", "f1"))
		w.RequireLaunches("card_left")

		w.Move("ready")
		w.Drain(t, Tenant)
		require.Len(t, w.Fetch(t, "one", "f2"), 1)
		require.Empty(t, w.First().Slot)
	}, Pulls)
}
