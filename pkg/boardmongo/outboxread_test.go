package boardmongo_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outboxWire records the time limits of the outboxes' commands, and the size of the responses.
type outboxWire struct {
	mu       sync.Mutex
	limits   []int64
	received int
}

func (w *outboxWire) monitor() *event.CommandMonitor {
	return &event.CommandMonitor{
		Started: func(_ context.Context, e *event.CommandStartedEvent) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if coll, _ := e.Command.Lookup(e.CommandName).StringValueOK(); strings.HasSuffix(coll, "_outbox") {
				limit, _ := e.Command.Lookup("maxTimeMS").AsInt64OK()
				w.limits = append(w.limits, limit)
			}
		},
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.received += len(e.Reply)
		},
	}
}

// take returns what was recorded, and starts over.
func (w *outboxWire) take() (limits []int64, received int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	limits, received = w.limits, w.received
	w.limits = nil
	w.received = 0
	return limits, received
}

func errorOf[T any](_ T, err error) error { return err }

func edit(key string, version, bytes int) bson.M {
	return bson.M{"_id": fmt.Sprintf("%s/%03d", key, version), "tenant_id": "home", "key": key, "version": version, "body": strings.Repeat("x", bytes)}
}

func TestEachCommandOfTheOutboxesHasATimeLimit(t *testing.T) {
	t.Parallel()
	var wire outboxWire
	store, ctx := bare(t, testdb.Store(t).Database().Name(), wire.monitor()), t.Context()
	insertAll(t, store, "card_outbox", []any{edit("a", 1, 2*cardoutbox.InlineMax)})
	insertAll(t, store, "event_outbox", []any{bson.M{"tenant_id": "home"}})
	events := waitingIn(t, store)
	changes, err := store.CardOutboxPage(ctx, false, nil, nil)
	require.NoError(t, err)
	insertAll(t, store, "board_outbox", []any{bson.M{"tenant_id": "home"}})
	boards, err := store.BoardOutboxPage(ctx, nil, nil)
	require.NoError(t, err)
	for i, call := range []func() error{
		func() error { return errorOf(store.OutboxesDue(ctx)) },
		func() error { return errorOf(store.OutboxWaiting(ctx, nil, nil)) },
		func() error { return errorOf(store.OutboxCount(ctx, "home")) },
		func() error { return errorOf(store.OutboxRejected(ctx, nil)) },
		func() error { return store.OutboxReject(ctx, &events[0], "home", "a cause") },
		func() error { return errorOf(store.OutboxDelete(ctx, events)) },
		func() error { return errorOf(store.CardOutboxPage(ctx, true, nil, nil)) },
		func() error { return errorOf(store.CardOutboxCount(ctx, "home")) },
		func() error { return errorOf(store.CardOutboxCounts(ctx, "home", []string{"a"})) },
		func() error { return errorOf(store.CardOutboxOfCard(ctx, "home", "a", 0, 25)) },
		func() error { return errorOf(store.CardOutboxLoad(ctx, &changes[0])) },
		func() error { return errorOf(store.CardOutboxStuck(ctx, nil, store.Now())) },
		func() error { return store.CardOutboxPostpone(ctx, changes) },
		func() error { return store.CardOutboxReject(ctx, &changes[0], "home", "a cause") },
		func() error { return errorOf(store.CardOutboxDelete(ctx, changes)) },
		func() error { return store.CardOutboxDeleteBelow(ctx, "home", "a", 2) },
		func() error { return errorOf(store.BoardOutboxPage(ctx, nil, nil)) },
		func() error { return errorOf(store.BoardOutboxLoad(ctx, &boards[0])) },
		func() error { return errorOf(store.BoardOutboxStuck(ctx, nil, store.Now())) },
		func() error { return store.BoardOutboxPostpone(ctx, boards) },
		func() error { return store.BoardOutboxReject(ctx, &boards[0], "home", "a cause") },
		func() error { return errorOf(store.BoardOutboxDelete(ctx, boards)) },
		func() error { return store.BoardOutboxDeleteRejected(ctx, "home", "a", 2) },
		func() error { return errorOf(store.OutboxIndexesRestore(ctx)) },
	} {
		wire.take()
		require.NoError(t, call(), i)
		limits, _ := wire.take()
		require.NotEmpty(t, limits, i)
		for _, limit := range limits {
			assert.Positive(t, limit, i)
			assert.LessOrEqual(t, time.Duration(limit)*time.Millisecond, trigger.StoreTimeoutDefault, i)
		}
	}
}

// recreateCardOutbox gives the outbox new indexes, for a test of a query's plan.
// In a reused database, an index stays multikey if an earlier test has put an array into one of its fields.
func recreateCardOutbox(t *testing.T, store *boardmongo.Store) {
	t.Helper()
	require.NoError(t, store.Database().Collection("card_outbox").Drop(t.Context()))
	_, err := store.OutboxIndexesRestore(t.Context())
	require.NoError(t, err)
}

func TestCardOutboxCountsReadsOnlyTheIndex(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	recreateCardOutbox(t, store)
	insertAll(t, store, "card_outbox", []any{edit("7", 1, 0), bson.M{"tenant_id": "home", "key": 7.0}, edit("b", 1, 0), edit("c", 1, 0)})
	sent.reset()
	counts, err := store.CardOutboxCounts(t.Context(), "home", []string{"7", "b"})
	require.NoError(t, err)
	require.Equal(t, map[string]int{"7": 2, "b": 1}, counts)
	query := sent.finds()[0].body
	require.NotContains(t, fmt.Sprint(query), "$group")
	require.Zero(t, planOf(t, store, query).Read)
}

func TestOutboxReadsAreLimitedInBytes(t *testing.T) {
	t.Parallel()
	var wire outboxWire
	store, ctx := bare(t, testdb.Store(t).Database().Name(), wire.monitor()), t.Context()
	var changes, events []any
	for version := 1; version <= 30; version++ {
		changes = append(changes, edit("medium", version, 100<<10))
		events = append(events, bson.M{"_id": version, "tenant_id": "home", "kind": "a.b", "data": strings.Repeat("x", 100<<10)})
	}
	long := strings.Repeat("x", 3<<20)
	insertAll(t, store, "card_outbox", append(changes, edit("large", 1, 5<<20), edit("large", 2, 1<<20), bson.M{"_rejected": "home", "key": long}))
	insertAll(t, store, "event_outbox", append(events, bson.M{"_id": 0, "tenant_id": "home", "kind": "a.b", "data": long}))
	requireReceived := func(most int) {
		t.Helper()
		_, received := wire.take()
		require.Less(t, received, most)
	}

	wire.take()
	page := waitingIn(t, store)
	requireReceived(1 << 20)
	require.ErrorContains(t, page[0].Invalid, "data: must have at most")
	require.NoError(t, page[1].Invalid)

	require.NoError(t, errorOf(store.CardOutboxPage(ctx, false, nil, nil)))
	requireReceived(1 << 20)
	require.NoError(t, errorOf(store.CardOutboxStuck(ctx, nil, store.Now())))
	requireReceived(4 << 10)
	chunk, err := store.CardOutboxOfCard(ctx, "home", "medium", 0, 25)
	require.NoError(t, err)
	require.Len(t, chunk, 2)
	requireReceived(25*cardoutbox.UnitBytes + cardoutbox.InlineMax)

	chunk, err = store.CardOutboxOfCard(ctx, "home", "large", 0, 25)
	require.NoError(t, err)
	require.Len(t, chunk, 1, "the server's reading is limited too")
	require.Equal(t, tracker.CardChange{Key: "large", Version: 1}, chunk[0].Change)
	requireReceived(4 << 10)
	loaded, err := store.CardOutboxLoad(ctx, &chunk[0])
	require.NoError(t, err)
	require.Len(t, loaded.Stored, chunk[0].Size)
	require.Len(t, *loaded.Change.Body, 5<<20)

	_, err = store.Database().Collection("card_outbox").UpdateByID(ctx, "large/001", bson.M{"$set": bson.M{"version": 3}})
	require.NoError(t, err)
	require.ErrorIs(t, errorOf(store.CardOutboxLoad(ctx, &chunk[0])), tracker.ErrNotFound)
}

func TestASenderCannotImitateASummary(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	insertAll(t, store, "card_outbox", []any{bson.D{{Key: "_size", Value: 1 << 20}, {Key: "_id", Value: 1}, {Key: "tenant_id", Value: "home"}}})
	page, err := store.CardOutboxPage(t.Context(), false, nil, nil)
	require.NoError(t, err)
	require.ErrorContains(t, page[0].Invalid, `"_size": unknown field`)
}

func TestAMissingIndexOfAnOutboxIsNamedAndRestored(t *testing.T) {
	t.Parallel()
	store, ctx := testdb.Store(t), t.Context()
	require.NoError(t, store.Database().Collection("card_outbox").Indexes().DropOne(ctx, "tenant_key_version"))
	require.NoError(t, store.Database().Collection("event_outbox").Drop(ctx))
	require.NoError(t, store.Database().Collection("board_outbox").Indexes().DropAll(ctx))
	var missing *cardoutbox.MissingIndexError
	require.ErrorAs(t, errorOf(store.CardOutboxOfCard(ctx, "home", "a", 0, 25)), &missing)
	require.Equal(t, "tenant_key_version", missing.Index)

	created, err := store.OutboxIndexesRestore(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"card_outbox.tenant_key_version", "board_outbox.rejected_tenant_retry", "event_outbox.rejected_tenant"}, created)
	indexes, err := store.SchemaCheck(ctx)
	require.NoError(t, err)
	for _, ix := range indexes {
		assert.Equal(t, boardmongo.SchemaReady, ix.Status, ix.Index)
	}
}
