package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestATenantIsLeftToItsReplicaWhileThatMakesProgress(t *testing.T) {
	var b backlog
	now := time.Unix(1e9, 0)
	isLeftAfter := func(d time.Duration, first string, inBacklog bool) bool {
		now = now.Add(d)
		return b.isLeft([]byte(first), inBacklog, 0, now)
	}
	require.False(t, isLeftAfter(0, "1", false))
	require.True(t, isLeftAfter(0, "1", true))
	require.True(t, isLeftAfter(takeOverMin/2, "1", false), "the end of a backlog is not sent twice")
	require.True(t, isLeftAfter(takeOverMin, "2", true))
	require.False(t, isLeftAfter(takeOverMin, "2", true))
	require.False(t, isLeftAfter(0, "3", true), "the progress is now this replica's own")

	var slow backlog
	require.True(t, slow.isLeft(nil, false, takeOverMin, now))
	require.True(t, slow.isLeft(nil, false, takeOverMin, now.Add(2*takeOverMin)), "the other replica is as slow")
	require.False(t, slow.isLeft(nil, false, time.Hour, now.Add(takeOverMax)))
}
