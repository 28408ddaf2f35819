package enginetest

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestT3_CursorDoesNotPassAHole(t *testing.T) {
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	hole, err := b.Allocate(ctx, Tenant, 1)
	require.NoError(t, err)
	b.Create(t, "c2", "open", "bug")
	b.Relayed(t, "c2")
	b.Drain(t)
	head, err := b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.Equal(t, hole-1, head.Cursor, "the cursor waits before the hole")
	require.Len(t, b.Rows(t), 1)
	// The late insert is not passed over.
	late := b.Events(t)[0]
	late.Seq, late.EID, late.CardID = hole, "board:late", "c3"
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{late}))
	b.Drain(t)
	require.Len(t, b.Rows(t), 3)
	head, err = b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 3, head.Cursor)
}

// LogWithHoles makes a log with an event at each seq of a pattern: "x" an event that
// fires s1, "." a seq that was given out and has none.
func (b *Bundle) LogWithHoles(t *testing.T, pattern string) {
	t.Helper()
	b.Subscribe(t, "s1", "bug")
	for i, c := range pattern {
		if c == '.' {
			_, err := b.Allocate(t.Context(), Tenant, 1)
			require.NoError(t, err)
			continue
		}
		id := fmt.Sprint("c", i+1)
		b.Create(t, id, "open", "bug")
		require.Len(t, b.Relayed(t, id), 1)
	}
}

// Head returns the tenant's head.
func (b *Bundle) Head(t *testing.T) *trigger.Head {
	t.Helper()
	head, err := b.Real.HeadGet(t.Context(), Tenant)
	require.NoError(t, err)
	return head
}

// LateEvent returns the original event of a hole, which arrives late.
func (b *Bundle) LateEvent(seq int64) trigger.Event {
	snap := &tracker.Snapshot{BoardID: "b1", ColumnID: "open", Labels: []string{"bug"}}
	return trigger.Event{TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		EID: fmt.Sprint("board:late", seq), Kind: tracker.KindCreated, CardID: "late", BoardID: "b1", Actor: Mona, After: snap,
	}}
}

func (b *Bundle) firedSeqs(t *testing.T) (out []int64) {
	t.Helper()
	for _, row := range b.Rows(t) {
		out = append(out, row.EventSeq)
	}
	return out
}

func (b *Bundle) TestT3_LateInsertAfterClosedHole(t *testing.T) {
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	// The relay is held up between its allocation and its insert, for longer
	// than the patience: its seq is closed meanwhile.
	closed := false
	b.SetHook(func(op string) {
		if op != "EventInsertMany" || closed {
			return
		}
		closed = true
		b.Drain(t)
		b.Pass(trigger.HoleWaitDefault)
		b.Drain(t)
		require.EqualValues(t, 1, b.Head(t).Cursor)
	})
	seqs := b.Relayed(t, "c1")
	b.SetHook(nil)
	require.True(t, closed)
	for _, seq := range seqs {
		require.EqualValues(t, 2, seq, "its emitter took a new seq by itself")
	}
	require.Equal(t, 2*trigger.HoleWaitDefault.Milliseconds(), b.Head(t).PatienceMS, "and asked for patience")
	b.Drain(t)
	require.Equal(t, []int64{2}, b.firedSeqs(t), "matched exactly once")
	RequireContiguous(t, b)

	// The next hole is given that patience.
	_, err := b.Allocate(t.Context(), Tenant, 1)
	require.NoError(t, err)
	b.Drain(t)
	b.Pass(trigger.HoleWaitDefault + time.Second)
	b.Drain(t)
	require.EqualValues(t, 2, b.Head(t).Cursor)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
}

// landsFirst lets an original land between the tail's look and its void.
type landsFirst struct {
	*Faults
	land func()
}

func (l landsFirst) EventFillVoids(ctx context.Context, tenantID string, seqs []int64) error {
	l.land()
	return l.Faults.EventFillVoids(ctx, tenantID, seqs)
}

func (b *Bundle) TestT3_VoidThatLosesLeavesTheOriginal(t *testing.T) {
	b.LogWithHoles(t, "x.x")
	b.Drain(t)
	b.Pass(trigger.HoleWaitDefault)
	b.Tail.Log = landsFirst{b.Faults, func() {
		require.NoError(t, b.Real.EventInsertMany(t.Context(), Tenant, []trigger.Event{b.LateEvent(2)}))
	}}
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor)
	require.Equal(t, []int64{1, 2, 3}, b.firedSeqs(t), "the original is there and is used")
}

func (b *Bundle) TestT3_WatchSurvivesAChangeOfReplica(t *testing.T) {
	b.LogWithHoles(t, "x.x")
	b.Drain(t)
	since := b.Head(t).HoleSince
	for _, cursor := range []int64{1, 2} { // as it was before the watch, and another one
		have := trigger.Head{TenantID: Tenant, Cursor: cursor}
		next := have
		next.HoleUpTo, next.HoleSince = 3, b.Now().Add(time.Hour)
		ok, err := b.Real.HeadUpdate(t.Context(), &have, &next, 0)
		require.NoError(t, err)
		require.False(t, ok)
	}
	require.Equal(t, since, b.Head(t).HoleSince, "another replica does not begin it anew")
	b.Pass(trigger.HoleWaitDefault / 2)
	b.Tail = b.newTail(new(bytes.Buffer)) // another replica, which knows nothing
	b.Drain(t)
	require.Equal(t, since, b.Head(t).HoleSince)
	b.Pass(trigger.HoleWaitDefault / 2)
	b.Drain(t)
	require.EqualValues(t, 3, b.Head(t).Cursor, "the watch was not begun anew")
}
