package boardmongo_test

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT7_ManyRefsAreReadOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	var commands, documents, replyBytes atomic.Int64
	sent := newCommands()
	monitor := sent.monitor()
	monitor.Succeeded = func(_ context.Context, e *event.CommandSucceededEvent) {
		if batch, ok := e.Reply.Lookup("cursor", "firstBatch").ArrayOK(); ok {
			docs, _ := batch.Values()
			commands.Add(1)
			documents.Add(int64(len(docs)))
			replyBytes.Add(int64(len(batch)))
		}
	}
	other := testdb.Store(t) // another process, which saves the triggers
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: other.Database().Name(), Timeout: time.Minute, Monitor: monitor})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Close(context.Background())) })

	subs := other.Subscriptions()
	updatedAt := other.Now()
	save := func(id string, revision int64, disabled bool) {
		sub := &trigger.Subscription{TenantID: "acme", ID: id, Revision: revision, UpdatedAt: updatedAt}
		sub.Disabled = disabled
		require.NoError(t, subs.Save(ctx, sub))
	}
	// requireCurrent leaves the counters at the cost of a read that follows no change.
	requireCurrent := func(q trigger.MatchConfigQuery) {
		t.Helper()
		want, err := other.SubscriptionRefs(ctx, "acme")
		require.NoError(t, err)
		for range 3 {
			sent.reset()
			commands.Store(0)
			documents.Store(0)
			replyBytes.Store(0)
			got, err := store.MatchConfigGet(ctx, q)
			require.NoError(t, err)
			require.Equal(t, want, got.Refs)
			clear(got.Refs) // they are the caller's
		}
	}
	const triggers = 40
	for i := range triggers {
		save(strconv.Itoa(i), 1, false)
	}
	alone := trigger.MatchConfigQuery{TenantID: "acme"}
	combined := trigger.MatchConfigQuery{TenantID: "acme", Hooks: true}
	for _, q := range []trigger.MatchConfigQuery{combined, alone} {
		requireCurrent(q)
		require.EqualValues(t, 1, commands.Load())
		require.EqualValues(t, 1, documents.Load())
		require.Less(t, replyBytes.Load(), int64(200))
	}
	plan := planOf(t, store, sent.finds()[0].body)
	require.Equal(t, []string{"tenant_disabled"}, plan.Indexes)
	require.Zero(t, plan.Read, "the index covers the digest")

	save("5", 2, false)
	requireCurrent(alone)
	save("x", 1, false)
	requireCurrent(combined)
	save("5", 3, true)
	requireCurrent(alone)
	require.NoError(t, subs.Delete(ctx, "acme", "x", 1))
	save("y", 1, false)
	requireCurrent(alone)
	require.NoError(t, subs.Delete(ctx, "acme", "y", 1))
	updatedAt = updatedAt.Add(time.Millisecond)
	save("y", 1, false)
	requireCurrent(alone)
	require.NoError(t, subs.Delete(ctx, "acme", "y", 1))
	for i := range triggers {
		if i != 5 {
			save(strconv.Itoa(i), 2, true)
		}
	}
	requireCurrent(alone)
}
