package enginetest

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestReplicas(t *testing.T) {
	ctx := t.Context()
	one := &maintenance.Membership{Replicas: b.Real.Replicas(), Clock: b.Real, Name: "one", Every: 24 * time.Hour} // far longer than the test
	two := &maintenance.Membership{Replicas: b.Real.Replicas(), Clock: b.Real, Name: "two", Every: 24 * time.Hour}
	require.True(t, one.Prefers("x"), "alone")
	// The heartbeats of a replica that was killed, and of an earlier process named "one".
	require.NoError(t, b.Real.Replicas().Save(ctx, &trigger.Replica{Name: "killed", Revision: 1, At: b.Real.Now().Add(-100 * time.Hour)}))
	require.NoError(t, b.Real.Replicas().Save(ctx, &trigger.Replica{Name: "one", Revision: 1, At: b.Real.Now()}))
	require.NoError(t, one.Beat(ctx))
	require.NoError(t, two.Beat(ctx))
	require.NoError(t, one.Beat(ctx))
	mine := 0
	for i := range 1000 {
		key := string(rune('a'+i%26)) + string(rune('a'+i/26))
		require.NotEqual(t, one.Prefers(key), two.Prefers(key), "exactly one is preferred")
		if one.Prefers(key) {
			mine++
		}
	}
	require.InDelta(t, 500, mine, 150)
	require.NoError(t, b.Real.Replicas().Delete(ctx, "", "two", 1))
	require.NoError(t, one.Beat(ctx))
	require.True(t, one.Prefers("x"))
}

// LaneRow returns a row in a state and a lane.
func LaneRow(n int, state trigger.State, lane string, notBefore time.Time) trigger.Effect {
	r := Effect(n, lane, notBefore)
	r.State = state
	if state == trigger.StateClaimed {
		r.ClaimID = uuid.NewString()
	}
	return r
}
