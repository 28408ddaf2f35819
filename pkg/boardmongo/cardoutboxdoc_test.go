package boardmongo_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestCardOutboxReadsStateAndHistoryFromBSON(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	id := bson.NewObjectID()
	day := time.Date(2026, 3, 31, 0, 0, 0, 0, time.UTC)
	content := func(field string, createdAt any) bson.M {
		return bson.M{field: bson.M{"board": "work", "column": "todo", "created_at": createdAt}}
	}
	var docs []any
	for i, fields := range []bson.M{
		{"bulk": id, "state": bson.M{"_id": id, "column": id, "labels": bson.A{id}, "assignees": bson.A{}, "due": day}},
		{"state": bson.M{"_id": id, "labels": bson.A{}, "assignees": bson.A{}}},
		content("import", day),
		content("import", "2026-03-31T00:00:00Z"),
		content("import", "2026-03-31 00:00:00"), // as a mapper may write it
		content("create", day),
		content("import", "2026-03-31T00:00:00.000000"),
		content("import", "2026-03-31T02:00:00.000+0200"),
		{"at": day, "cause": "home/1|rule", "refusal": true},
	} {
		doc := bson.M{"_id": i, "tenant_id": "home", "key": "a", "version": 1}
		maps.Copy(doc, fields)
		docs = append(docs, doc)
	}
	insertAll(t, store, "card_outbox", docs)
	page, err := store.CardOutboxPage(t.Context(), false, nil, nil)
	require.NoError(t, err)
	for i := range page {
		require.NoError(t, page[i].Invalid, i)
	}
	require.Equal(t, id.Hex(), page[0].Change.Bulk)
	require.Equal(t, &tracker.CardState{Column: id.Hex(), Labels: []string{id.Hex()}, Assignees: []string{}, Due: "2026-03-31"}, page[0].Change.State)
	require.Nil(t, page[1].Change.State, "Mongoose stores an unset subdocument with its empty lists")
	require.Equal(t, day, page[2].Change.Import.CreatedAt)
	require.Equal(t, day, page[3].Change.Import.CreatedAt)
	require.Zero(t, page[4].Change.Import.CreatedAt)
	require.Zero(t, page[5].Change.Create.CreatedAt)
	require.Equal(t, day, page[6].Change.Import.CreatedAt, "as Python writes it")
	require.Equal(t, day, page[7].Change.Import.CreatedAt, "as Java writes it")
	require.Equal(t, tracker.CardChange{Key: "a", Version: 1, At: day, Cause: "home/1|rule", Refusal: true}, page[8].Change)
}

func TestReadsOfCardChangesFindBoardChangesInTheSameCommand(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store, ctx := openStore(t, sent), t.Context()
	insertAll(t, store, "card_outbox", []any{edit("a", 1, 0)})
	requireFound := func(isDue, isOwn bool) {
		t.Helper()
		sent.reset()
		page, err := store.CardOutboxPage(ctx, false, nil, nil)
		require.NoError(t, err)
		require.Equal(t, isOwn, page[0].BoardsFirst)
		chunk, err := store.CardOutboxOfCard(ctx, "home", "a", 0, 25)
		require.NoError(t, err)
		require.Equal(t, isOwn, chunk[0].BoardsFirst)
		due, err := store.OutboxesDue(ctx)
		require.NoError(t, err)
		require.Equal(t, isDue, due.BoardChanges)
		require.Equal(t, 2, sent.byKind()["aggregate card_outbox"])
		require.Equal(t, 1, sent.byKind()["aggregate event_outbox"])
		require.Zero(t, sent.byKind()["aggregate board_outbox"])
	}
	insertAll(t, store, "board_outbox", []any{bson.M{"tenant_id": "home", "_rejected": "home"}})
	requireFound(false, false)
	insertAll(t, store, "board_outbox", []any{bson.M{"tenant_id": "other"}})
	requireFound(true, false)
	insertAll(t, store, "board_outbox", []any{bson.M{"tenant_id": "home"}})
	requireFound(true, true)

	insertAll(t, store, "board_outbox", slices.Repeat([]any{bson.M{"tenant_id": "a-flood"}}, 100))
	requireFound(true, true)
	var plan bson.M
	require.NoError(t, store.Database().RunCommand(ctx, bson.D{{Key: "explain", Value: sent.finds()[0].body}}).Decode(&plan))
	require.NotRegexp(t, `"rejectedPlans":\[[^\]]`, plan.String(), "the server has no plans to try")
	require.Contains(t, plan.String(), `"rejectedPlans":[]`)
}

func TestOutboxPagesGoFromStringsToObjectIDs(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	recreateCardOutbox(t, store)
	first, second, busy := bson.ObjectID{1}, bson.ObjectID{2}, bson.ObjectID{3}
	for _, id := range []any{nil, "home", first, second, busy, busy.Hex()} {
		insertAll(t, store, "card_outbox", slices.Repeat([]any{bson.M{"tenant_id": id}}, 120))
	}
	var after *string
	var tenants []string
	for {
		sent.reset()
		page, err := store.CardOutboxPage(t.Context(), false, after, []string{busy.Hex()})
		require.NoError(t, err)
		for _, find := range sent.finds() {
			require.LessOrEqual(t, planOf(t, store, find.body).Read, 100)
		}
		if len(page) == 0 {
			break
		}
		last := page[len(page)-1]
		tenants = append(tenants, last.TenantID)
		after = new(store.OutboxPosition(last.Stored))
	}
	require.Equal(t, []string{"", "home", first.Hex(), second.Hex()}, tenants)
}
