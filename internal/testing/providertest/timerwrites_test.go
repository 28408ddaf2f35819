package providertest

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestW33_TimersAndSweepsWaitForAConnection(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for", "sweep"}, func(t *testing.T, w *closingWorld) {
		w.warn()
		hook, err := w.Mem.Hooks().Get(t.Context(), tenantID, hookID)
		require.NoError(t, err)
		require.NoError(t, w.Mem.Hooks().Delete(t.Context(), tenantID, hookID, hook.Revision))
		w.expectOpenAfter(3 * quietWait)
		require.Equal(t, trigger.ReasonUnconnected, w.onlyRow("close").Reason)
		health := ops.Health{Store: w.Mem, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
		report, err := health.Check(t.Context(), tenantID)
		require.NoError(t, err)
		require.Len(t, report.Troubles, 1)
		require.Equal(t, "timers and sweeps wait for 1 card without a connection", report.Troubles[0].Title())

		halfSetUp := *hook
		halfSetUp.Revision = 1
		halfSetUp.UpdatedAt = w.Mem.Now()
		halfSetUp.Writes.Moves = trigger.Off
		require.NoError(t, w.Mem.Hooks().Save(t.Context(), &halfSetUp))
		w.expectOpenAfter(quietWait)
		require.Equal(t, trigger.ReasonUnconnected, w.onlyRow("close").Reason, "the card would be finished only on the board")

		hook.Revision = 2
		require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
		w.expectClosedAfter(quietWait)
	})
}

func TestW32_AWriteIsRetriedAfter404(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.warn()
		w.rejected.Store(&rejectedWrites{status: http.StatusNotFound})
		time.Sleep(quietWait)
		require.Equal(t, "done", w.card("one").ColumnID)
		require.False(t, w.issue.closed())
		w.rejected.Store(nil)
		w.expectClosedAfter(3 * quietWait)
	})
}

func TestW32_ACommentPrecedesItsLabels(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.rejected.Store(&rejectedWrites{warningText, http.StatusServiceUnavailable})
		w.warn()
		require.NotContains(t, w.issue.labels(), "seen")
		time.Sleep(2*quietWait + w.timing.RetryCap) // the retry after the first minute has a random delay
		require.Contains(t, w.issue.labels(), "seen", "a comment that keeps failing blocks no label")
	})
}

func TestW32_ARejectedCommentBlocksNoLabel(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.rejected.Store(&rejectedWrites{warningText, http.StatusUnprocessableEntity})
		w.warn()
		require.Contains(t, w.issue.labels(), "seen")
	})
}
