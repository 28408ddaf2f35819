package enginetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func (b *Bundle) TestT4_AllocatorBehindWhatIsKnown(t *testing.T) {
	ctx := t.Context()
	lift := func() trigger.Lifted {
		l, err := b.Real.HeadLift(ctx, Tenant)
		require.NoError(t, err)
		return l
	}
	require.Equal(t, trigger.Lifted{Created: true}, lift())
	require.Equal(t, trigger.Lifted{}, lift())
	require.False(t, b.Head(t).Dirty)

	// An empty log and rows that know more: nothing is waited for.
	b.Materialize(t, Effect(5, "l", b.Real.Now()))
	require.Equal(t, trigger.Lifted{From: 0, To: 5}, lift())
	require.EqualValues(t, 5, b.Head(t).Cursor)
	require.False(t, b.Head(t).Dirty)

	// A log that is ahead of the allocator lies there unseen.
	require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{b.LateEvent(8)}))
	require.Equal(t, trigger.Lifted{Log: true, From: 5, To: 8}, lift())
	require.EqualValues(t, 5, b.Head(t).Cursor, "what is missing between is a hole")
	require.True(t, b.Head(t).Dirty)
	b.Subscribe(t, "s1", "bug")
	b.Drain(t)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 8, b.Head(t).Cursor)
	require.Equal(t, []int64{5, 8}, b.firedSeqs(t))

	// A subscription that knows more.
	require.NoError(t, b.Real.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: Tenant, ID: "s2", Revision: 1, ActiveFromSeq: 11}))
	require.Equal(t, trigger.Lifted{Log: true, From: 8, To: 11}, lift())
	require.EqualValues(t, 8, b.Head(t).Cursor)
}

func (b *Bundle) TestT4_RestoredBackupGoesOn(t *testing.T) {
	ctx := t.Context()
	require.NoError(t, b.Real.Tenants().Save(ctx, &trigger.Tenant{ID: Tenant, Name: Tenant, Revision: 1}))
	// An older backup: the log and the head end at 2, the rows at 4.
	b.LogWithHoles(t, "xx")
	b.Drain(t)
	b.Materialize(t, Effect(4, "l", b.Real.Now()))
	b.Board.Relay = &board.Relay{Cards: b.Faults, Log: b.Faults, Heads: b.Faults} // a replica that starts now
	b.Relay = b.Board.Relay
	b.Create(t, "new", "open", "bug")
	seqs := b.Relayed(t, "new")
	for _, seq := range seqs {
		require.EqualValues(t, 5, seq, "no seq that a row knows is given out again")
	}
	b.Drain(t)
	b.Pass(trigger.HoleWaitDefault)
	b.Drain(t)
	require.EqualValues(t, 5, b.Head(t).Cursor)
	require.Equal(t, []int64{1, 2, 4, 5}, b.firedSeqs(t))
}
