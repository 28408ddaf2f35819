package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestT1_MoreRowsThanOneCommandTakes(t *testing.T) {
	ctx := t.Context()
	const subs, events = 60, 40
	for i := range subs {
		b.Subscribe(t, fmt.Sprint("s", i), "bug")
	}
	var ids []string
	for i := range events {
		ids = append(ids, fmt.Sprint("c", i))
	}
	_, err := b.Board.ChangeMany(ctx, Tenant, ids, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "t", BoardID: "b1", ColumnID: "open", Labels: []string{"bug"}}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	require.NoError(t, err)
	inserts := 0
	b.SetHook(func(op string) {
		if op == "EffectMaterialize" {
			inserts++
		}
	})
	for more := true; more; { // on a busy machine, time may end a batch
		inserts = 0
		before := b.Tail.Rows()
		drained, err := b.Tail.Drain(ctx, Tenant)
		require.NoError(t, err)
		require.EqualValues(t, (b.Tail.Rows()-before+999)/1000, inserts, "in commands of 1,000 rows")
		more = drained.More
	}
	rows, err := b.Real.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, Limit: 10_000})
	require.NoError(t, err)
	require.Len(t, rows, subs*events)
}

func (b *Bundle) TestT1_EveryCrashPointRepeats(t *testing.T) {
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	b.Subscribe(t, "s2", "bug")
	for i := range 3 {
		b.Create(t, fmt.Sprint("c", i), "open", "bug")
		b.Relayed(t, fmt.Sprint("c", i))
	}
	// The batch is cut at each of its durable writes in turn: whatever was
	// written, the cursor has not passed an event whose rows are not there.
	for _, point := range []string{
		"EffectMaterialize:before", "EffectMaterialize:after", "LaneMarkMany:before", "LaneMarkMany:after", "HeadAdvance:before",
	} {
		b.SetCut(FailOnce(t, point))
		d, err := b.Tail.Drain(ctx, Tenant)
		require.ErrorIs(t, err, ErrCut, point)
		require.False(t, d.Moved)
		head, err := b.Real.HeadGet(ctx, Tenant)
		require.NoError(t, err)
		require.Zero(t, head.Cursor, point)
		require.True(t, head.Dirty)
	}
	b.SetCut(nil)
	b.Drain(t)
	require.Len(t, b.Rows(t), 6)
	head, err := b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 3, head.Cursor)
	require.False(t, head.Dirty)
	lanes, err := b.Real.LanesDue(ctx, b.Real.Now(), 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1)
}

func (b *Bundle) TestT1_LanesOfRowsAlreadyThereAreMarked(t *testing.T) {
	ctx := t.Context()
	sub := b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.SetCut(FailOnce(t, "LaneMarkMany:before"))
	_, err := b.Tail.Drain(ctx, Tenant)
	require.ErrorIs(t, err, ErrCut)
	// Meanwhile the subscription moves to another bot: the row that is there
	// keeps its lane, and that lane is the one to be marked.
	sub.BotID, sub.Revision = "bot2", 2
	require.NoError(t, b.Real.Subscriptions().Save(ctx, sub))
	b.Drain(t)
	lanes, err := b.Real.LanesDue(ctx, b.Real.Now(), 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1)
	require.Equal(t, trigger.LaneBot("bot1"), lanes[0].Lane)
}
