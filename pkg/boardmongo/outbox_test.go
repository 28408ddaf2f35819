package boardmongo_test

import (
	"context"
	"encoding/json"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func insertEvent(tb testing.TB, db *mongo.Database, event boardmongo.OutboxEvent) error {
	tb.Helper()
	session, err := db.Client().StartSession()
	require.NoError(tb, err)
	defer session.EndSession(tb.Context())
	_, err = session.WithTransaction(tb.Context(), func(ctx context.Context) (any, error) {
		return nil, boardmongo.InsertEvent(ctx, db, event)
	})
	return err
}

func waitingIn(t *testing.T, store *boardmongo.Store) []trigger.OutboxEntry {
	t.Helper()
	entries, err := store.OutboxWaiting(t.Context(), nil, nil)
	require.NoError(t, err)
	return entries
}

func TestOutboxDataBecomesPlainJSON(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	const typed = `{"at":{"$date":"2026-01-05T10:30:00+01:00"},"id":{"$oid":"0123456789abcdef01234567"},"n":[9007199254740993,1.5,null,true,[],{}],` +
		`"sum":{"$numberDecimal":"19.90"},"u":{"$uuid":"00112233-4455-6677-8899-aabbccddeeff"},"b":{"$binary":{"base64":"AQI=","subType":"00"}},"a.b":"<é\"\n>"}`
	const plain = `{"at":"2026-01-05T09:30:00.000Z","id":"0123456789abcdef01234567","n":[9007199254740993,1.5,null,true,[],{}],` +
		`"sum":"19.90","u":"00112233-4455-6677-8899-aabbccddeeff","b":"AQI=","a.b":"<é\"\n>"}`
	for i, c := range []struct {
		data any
		want string
	}{{json.RawMessage(typed), plain}, {nil, "{}"}, {json.RawMessage(nil), "{}"}, {"text", `"text"`}, {struct{ N int }{7}, `{"n":7}`}} {
		require.NoError(t, insertEvent(t, store.Database(), boardmongo.OutboxEvent{ID: strconv.Itoa(i), TenantID: "home", Kind: "a.b", Data: c.data}))
		require.Equal(t, c.want, string(waitingIn(t, store)[i].Event.Data))
	}
}

func TestInsertEventValidates(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	for _, c := range []struct {
		field string
		event boardmongo.OutboxEvent
	}{
		{"tenant_id", boardmongo.OutboxEvent{Kind: "a.b"}},
		{"kind", boardmongo.OutboxEvent{TenantID: "home", Kind: "card.moved"}},
		{"id", boardmongo.OutboxEvent{ID: "a\nb", TenantID: "home", Kind: "a.b"}},
		{"data", boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b", Data: make([]byte, trigger.EventDataMaxBytes)}},
		{"data", boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b", Data: json.RawMessage(`1,"card":"x"`)}},
		{"data", boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b", Data: bson.A{bson.Regex{Pattern: "a"}}}},
		{"data", boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b", Data: "\xff"}},
		{"data", boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b", Data: make(chan int)}},
	} {
		var invalid *tracker.FieldError
		require.ErrorAs(t, insertEvent(t, store.Database(), c.event), &invalid)
		require.Equal(t, c.field, invalid.Field)
	}
	require.ErrorContains(t, boardmongo.InsertEvent(t.Context(), store.Database(), boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b"}), "no transaction")
	require.Empty(t, waitingIn(t, store))
}

func TestE7_OutboxChangesOnlyTheDocumentThatWasRead(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	insert := func(data string) []trigger.OutboxEntry {
		require.NoError(t, insertEvent(t, store.Database(), boardmongo.OutboxEvent{ID: "1", TenantID: "home", Kind: "a.b", Data: data}))
		return waitingIn(t, store)
	}
	first := insert("$first")
	deleted, err := store.OutboxDelete(t.Context(), first)
	require.NoError(t, err)
	require.Equal(t, 1, deleted)

	second := insert("$other")
	deleted, err = store.OutboxDelete(t.Context(), first) // by a slow replica
	require.NoError(t, err)
	require.Zero(t, deleted)
	require.NoError(t, store.OutboxReject(t.Context(), &first[0], "home", "a cause"))
	require.Equal(t, second, waitingIn(t, store))
}

func TestOutboxReadsDoNotGrowWithItsDocuments(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	docs := []any{bson.M{"tenant_id": "home"}, bson.M{"tenant_id": "other", "_rejected": "other"}, bson.M{"tenant_id": bson.A{"flood"}}}
	for range 300 {
		docs = append(docs, bson.M{"tenant_id": "flood"}, bson.M{"tenant_id": "home", "_rejected": "home", "_cause": "a cause"})
	}
	insertAll(t, store, "event_outbox", docs)

	sent.reset()
	require.Len(t, waitingIn(t, store), 100)
	for _, after := range []*string{nil, new("flood")} {
		entries, err := store.OutboxWaiting(t.Context(), after, []string{"flood"})
		require.NoError(t, err)
		require.Len(t, entries, 1)
	}
	rejected, err := store.OutboxRejected(t.Context(), nil)
	require.NoError(t, err)
	require.Len(t, rejected, 2, "one tenant's documents don't hide another's")
	require.True(t, rejected[0].AtLeast)
	finds := sent.finds()
	require.Len(t, finds, 6)
	for i, want := range []int{100, 1, 1, 0, 100, 1} {
		require.Equal(t, want, planOf(t, store, finds[i].body).Read, i)
	}
}

// BenchmarkOutboxBacklog sends one tenant's backlog of b.N documents, and measures the longest delay of another
// tenant's events meanwhile.
func BenchmarkOutboxBacklog(b *testing.B) {
	store, ctx := testdb.Store(b), b.Context()
	outbox := store.Database().Collection("event_outbox")
	for _, id := range []string{"flood", "home"} {
		require.NoError(b, store.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
	}
	docs := make([]bson.M, b.N)
	for i := range docs {
		docs[i] = bson.M{"tenant_id": "flood", "kind": "a.b"}
	}
	_, err := outbox.InsertMany(ctx, docs)
	require.NoError(b, err)
	waits := func(tenantID string) bool {
		return outbox.FindOne(ctx, bson.M{"_rejected": nil, "tenant_id": tenantID}).Err() == nil
	}
	e := engine.New(engine.Params{Store: store, Name: "r1"})
	b.ResetTimer()
	require.NoError(b, e.Start(ctx))
	defer e.Stop()
	var longest time.Duration
	for waits("flood") {
		require.NoError(b, insertEvent(b, store.Database(), boardmongo.OutboxEvent{TenantID: "home", Kind: "a.b"}))
		for committed := time.Now(); waits("home"); time.Sleep(20 * time.Millisecond) {
			longest = max(longest, time.Since(committed))
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(longest.Seconds(), "s-delay-of-others")
}

func TestARejectedDocumentHasItsIDAsMongoshTakesIt(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	object, random := bson.NewObjectID(), uuid.New()
	var docs []any
	for i, id := range []any{"order-7", 8, object, bson.Binary{Subtype: bson.TypeBinaryUUID, Data: random[:]}} {
		docs = append(docs, bson.M{"_id": id, "_rejected": "home", "_cause": strconv.Itoa(i)})
	}
	insertAll(t, store, "event_outbox", docs)
	rejected, err := store.OutboxRejected(t.Context(), nil)
	require.NoError(t, err)
	var ids []string
	for _, r := range rejected {
		ids = append(ids, r.FirstID)
	}
	require.ElementsMatch(t, []string{`"order-7"`, "8", `ObjectId("` + object.Hex() + `")`, `UUID("` + random.String() + `")`}, ids)
}
