package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestATenantIsLeftToItsReplicaWhileThatMakesProgress(t *testing.T) {
	var b backlog
	now := time.Unix(1e9, 0)
	isLeftAfter := func(d time.Duration, first string, divided bool) bool {
		now = now.Add(d)
		return b.isLeft([]byte(first), divided, now)
	}
	require.False(t, isLeftAfter(0, "1", false))
	require.True(t, isLeftAfter(0, "1", true))
	require.True(t, isLeftAfter(takeOverAfter/2, "1", false), "the end of a backlog is not sent twice")
	require.True(t, isLeftAfter(takeOverAfter, "2", true))
	require.False(t, isLeftAfter(takeOverAfter, "2", true))
	require.False(t, isLeftAfter(0, "3", true), "the progress is now this replica's own")
}
