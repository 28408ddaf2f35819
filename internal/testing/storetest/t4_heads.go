package storetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestT4_CursorMovesByCASAndNeverBack(t *testing.T) {
	ctx := t.Context()
	_, err := b.store.HeadGet(ctx, tenant)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	first, err := b.allocate(ctx, tenant, 5)
	require.NoError(t, err)
	require.EqualValues(t, 1, first)
	head, err := b.store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	head.DrainAfter = time.Time{}
	require.Equal(t, trigger.Head{TenantID: tenant, Seq: 5, Dirty: true}, *head)

	advance := func(from, to int64) bool {
		return b.advance(t, tenant, from, to)
	}
	require.False(t, advance(0, 6), "beyond what was given out")
	require.True(t, advance(0, 3))
	require.False(t, advance(0, 4), "another replica advanced it")
	require.False(t, advance(3, 2), "never back")
	require.True(t, advance(3, 5))
	head, err = b.store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	require.EqualValues(t, 5, head.Cursor)
}

// advance moves a cursor as the tail does.
func (b *suite) advance(t *testing.T, tenantID string, from, to int64) bool {
	t.Helper()
	ok, err := b.store.HeadUpdate(t.Context(), &trigger.Head{TenantID: tenantID, Cursor: from}, &trigger.Head{TenantID: tenantID, Cursor: to}, 0)
	require.NoError(t, err)
	return ok
}

// putOff keeps the tail from a tenant for an hour.
func (b *suite) putOff(t *testing.T, tenantID string) {
	t.Helper()
	head, err := b.store.HeadGet(t.Context(), tenantID)
	require.NoError(t, err)
	ok, err := b.store.HeadUpdate(t.Context(), head, head, time.Hour)
	require.NoError(t, err)
	require.True(t, ok)
}

func (b *suite) TestT4_MissingHeadIsLifted(t *testing.T) {
	ctx := t.Context()
	// A log, rows and a subscription without a head, as after a restore.
	for seq := int64(7); seq <= 9; seq++ {
		require.NoError(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{{
			TenantID: tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: fmt.Sprint("board:", seq)},
		}}))
	}
	b.materialize(t, effect(12, "l", b.store.Now()))
	first, err := b.allocate(ctx, tenant, 1)
	require.NoError(t, err)
	require.EqualValues(t, 13, first, "no seq that a row has seen is given out again")
	head, err := b.store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	require.EqualValues(t, 6, head.Cursor, "below the oldest event kept")

	require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "other", ID: "s", Revision: 1, ActiveFromSeq: 40}))
	first, err = b.allocate(ctx, "other", 1)
	require.NoError(t, err)
	require.EqualValues(t, 41, first, "a subscription is not blind to new events")
}
