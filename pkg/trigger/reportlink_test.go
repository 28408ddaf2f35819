package trigger

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAcceptsOutput(t *testing.T) {
	t.Parallel()
	now := time.Now()
	pull := &BotSpec{Kind: BotPull}
	row := Effect{State: StateRunning, ClaimID: "mine", UpdatedAt: now.Add(-time.Hour)}
	require.True(t, row.AcceptsOutput(0, "mine", pull, now))
	require.False(t, row.AcceptsOutput(0, "earlier", pull, now))
	row.State = StateFailed
	row.Reason = ReasonRunLost
	require.True(t, row.AcceptsOutput(0, "mine", pull, now), "it may come back")
	row.Reason = ReasonRunFailed
	require.False(t, row.AcceptsOutput(0, "mine", pull, now), "it ended long ago")
}
