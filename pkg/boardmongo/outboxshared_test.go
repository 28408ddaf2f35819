package boardmongo_test

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inOneCommand makes a call for each tenant, as the members of a cohort, and returns the results in order.
func inOneCommand[T any](t *testing.T, tenantIDs []string, call func(ctx context.Context, tenantID string) (T, error)) []T {
	t.Helper()
	var cohort batch.Cohort
	var calls sync.WaitGroup
	out := make([]T, len(tenantIDs))
	_, begun := cohort.Join(t.Context())
	for i, tenantID := range tenantIDs {
		ctx, leave := cohort.Join(t.Context())
		calls.Go(func() {
			defer leave()
			var err error
			out[i], err = call(ctx, tenantID)
			assert.NoError(t, err)
		})
	}
	begun()
	calls.Wait()
	return out
}

func TestT6_SharedCountsOfTheOutboxKeepTenantsApart(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	object := bson.NewObjectID()
	insertAll(t, store, "card_outbox", []any{
		bson.M{"tenant_id": "a", "key": 7},
		bson.M{"tenant_id": "a", "key": "7"},
		bson.M{"tenant_id": "a", "key": "other"},
		bson.M{"tenant_id": object, "key": 7},
		bson.M{"tenant_id": object.Hex(), "key": 8},
	})
	insertAll(t, store, "card_outbox", slices.Repeat([]any{bson.M{"tenant_id": "flood", "key": 7}}, 500))
	counts := func(ctx context.Context, tenantID string) (map[string]int, error) {
		return store.CardOutboxCounts(ctx, tenantID, []string{"7", "8"})
	}
	require.Equal(t, []map[string]int{{"7": 2}, {"7": 1, "8": 1}, {}}, inOneCommand(t, []string{"a", object.Hex(), "none"}, counts))
	require.Equal(t, []map[string]int{nil, {"7": 1, "8": 1}}, inOneCommand(t, []string{"flood", object.Hex()}, counts))
	require.Equal(t, []int{3, 2, 500, 0}, inOneCommand(t, []string{"a", object.Hex(), "flood", "none"}, store.CardOutboxCount))
}

func TestE7_ASharedDeletionLeavesADocumentThatHasChanged(t *testing.T) {
	t.Parallel()
	store, ctx := testdb.Store(t), t.Context()
	insertAll(t, store, "card_outbox", []any{bson.M{"_id": 1, "tenant_id": "a", "key": "x"}, bson.M{"_id": 2, "tenant_id": "b", "key": "x"}})
	page, err := store.CardOutboxPage(ctx, false, nil, nil)
	require.NoError(t, err)
	_, err = store.Database().Collection("card_outbox").UpdateByID(ctx, 2, bson.M{"$set": bson.M{"key": "y"}})
	require.NoError(t, err)
	deleted := inOneCommand(t, []string{"a", "b"}, func(ctx context.Context, tenantID string) (int, error) {
		return store.CardOutboxDelete(ctx, slices.DeleteFunc(slices.Clone(page), func(e cardoutbox.Entry) bool { return e.TenantID != tenantID }))
	})
	require.Zero(t, deleted[1])
	left, err := store.CardOutboxPage(ctx, false, nil, nil)
	require.NoError(t, err)
	require.Len(t, left, 1)
	require.Equal(t, "b", left[0].TenantID)
}

func TestE9_ALongHistoryHidesNoOtherCardsEvents(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	var events []any
	for seq := range 200 {
		events = append(events, bson.M{"tenant_id": "a", "card_id": "c1", "seq": seq, "eid": seq})
	}
	last := trigger.Event{TenantID: "b", Seq: 1, BoardEvent: tracker.BoardEvent{EID: "e", CardID: "c1"}}
	insertAll(t, store, "board_events", append(events, keyed("b/1", last)))
	logged := func(ctx context.Context, tenantID string) (bool, error) {
		return store.CardMayHaveEvents(ctx, tenantID, "c1")
	}
	require.Equal(t, []bool{true, true}, inOneCommand(t, []string{"a", "b"}, logged))
	require.Equal(t, []bool{true, false}, inOneCommand(t, []string{"b", "c"}, logged))
}

func TestE9_AResentInsertOfACardIsNoConflict(t *testing.T) {
	t.Parallel()
	store, ctx := testdb.Store(t), t.Context()
	card := &tracker.Card{TenantID: "a", ID: "c1", AppKey: "7", Incarnation: "i", Rev: 1, LastWrite: "first"}
	insert := tracker.CardWrite{Next: card, Event: &tracker.BoardEvent{EID: "e"}}
	require.NoError(t, store.CardsWrite(ctx, insert)[0])
	require.ErrorIs(t, store.CardsWrite(ctx, insert)[0], tracker.ErrConflict)
	applied, _ := store.ResendCardInsert(ctx, insert)
	require.True(t, applied)

	next := card.Clone()
	next.Rev = 2
	next.LastWrite = "second"
	require.NoError(t, store.CardsWrite(ctx, tracker.CardWrite{Next: next, PrevIncarnation: "i", PrevRev: 1})[0])
	_, unknown := store.ResendCardInsert(ctx, insert)
	require.True(t, unknown)
}
