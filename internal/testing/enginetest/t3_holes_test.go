package enginetest

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A watch's write is slow: seqs that are given out meanwhile are not among
// those that its patience has counted for.
func TestT3_SlowWatchClosesNoYoungHole(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "x.")
	_, err := b.Tail.Drain(t.Context(), Tenant)
	require.NoError(t, err)
	b.SetHook(func(op string) {
		if op == "HeadWatchHole" {
			b.Pass(trigger.HoleWaitDefault)
			_, err := b.Allocate(t.Context(), Tenant, 1)
			require.NoError(t, err)
		}
	})
	b.Drain(t)
	b.SetHook(nil)
	require.EqualValues(t, 2, b.Head(t).HoleUpTo)
	b.Drain(t)
	require.EqualValues(t, 2, b.Head(t).Cursor, "the hole at 3 is young")
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
}

func TestT3_HoleIsClosedAfterItsPatience(t *testing.T) {
	b := Embedded(t)
	var log bytes.Buffer
	b.Tail = b.newTail(&log)
	b.LogWithHoles(t, "x.x")
	b.Drain(t)
	require.EqualValues(t, 1, b.Head(t).Cursor)
	require.EqualValues(t, 3, b.Head(t).HoleUpTo, "the watch has begun")
	b.Pass(trigger.HoleWaitDefault - time.Second)
	b.Drain(t)
	require.EqualValues(t, 1, b.Head(t).Cursor, "not before its patience")
	require.NotContains(t, log.String(), "closed a hole")
	b.Pass(2 * time.Second)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
	require.Equal(t, []int64{1, 3}, b.firedSeqs(t), "a void matches nothing")
	require.Equal(t, trigger.SourceVoid, b.Events(t)[1].Source)
	require.Equal(t, 1, strings.Count(log.String(), "closed a hole"), "each closed hole is a Warn")
}

func TestT3_AllHolesOfAWatchAreClosedTogether(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "x..x.x.")
	b.Drain(t)
	// What is given out after the watch began is not closed with it.
	_, err := b.Allocate(t.Context(), Tenant, 1)
	require.NoError(t, err)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 7, b.Head(t).Cursor)
	require.Equal(t, []int64{1, 4, 6}, b.firedSeqs(t))
	require.Len(t, b.Events(t), 7)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 8, b.Head(t).Cursor)
}

func TestT3_HoleAtTheHeadOfAnEmptyLog(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "...")
	b.Drain(t)
	require.Zero(t, b.Head(t).Cursor)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
	require.False(t, b.Head(t).Dirty)
	require.Empty(t, b.Rows(t))
}

func TestT3_VoidThatCannotBeReadYetEndsTheBatch(t *testing.T) {
	b := Embedded(t)
	b.LogWithHoles(t, "x.x")
	b.Drain(t)
	b.Pass(trigger.HoleWaitDefault)
	b.hidden = map[int64]bool{2: true}
	for range 3 {
		_, err := b.Tail.Drain(t.Context(), Tenant)
		require.NoError(t, err)
	}
	require.EqualValues(t, 1, b.Head(t).Cursor, "nothing is concluded from an insert's answer")
	b.hidden = nil
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
	require.Equal(t, []int64{1, 3}, b.firedSeqs(t))
}
