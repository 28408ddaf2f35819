package customevents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// changes is a store's collection card_outbox.
type changes struct {
	tb   testing.TB
	coll *mongo.Collection
}

func changesOf(tb testing.TB, store *boardmongo.Store) changes {
	return changes{tb, store.Database().Collection("card_outbox")}
}

func (c changes) insert(docs ...bson.M) {
	c.tb.Helper()
	for some := range slices.Chunk(docs, 500) {
		_, err := c.coll.InsertMany(c.tb.Context(), some)
		require.NoError(c.tb, err)
	}
}

// await waits until n documents match.
func (c changes) await(n int, filter bson.M) {
	c.tb.Helper()
	wait.Until(c.tb, fmt.Sprint(n, " documents match ", filter), func() bool {
		found, err := c.coll.CountDocuments(c.tb.Context(), filter)
		require.NoError(c.tb, err)
		return int(found) == n
	})
}

// changeDoc returns a person's change, with an _id that says nothing about its order.
func changeDoc[K any](key K, version int, fields bson.M) bson.M {
	doc := bson.M{"_id": uuid.NewSHA1(uuid.Nil, fmt.Append(nil, key, "/", version, fields)).String(), "tenant_id": tenant, "key": key, "version": version, "actor": "u42"}
	maps.Copy(doc, fields)
	return doc
}

func placed(field, column string) bson.M {
	return bson.M{field: bson.M{"board": "work", "column": column}}
}

// versions returns the versions of a card's changes, in the order of the log.
func (r *replica) versions(key string) (out []int) {
	r.Helper()
	id := tracker.KeyedCardID(key)
	wait.Until(r.T, "the card's events are logged", func() bool {
		card, err := tracker.CardGet(r.Context(), r.store, tenant, id)
		return errors.Is(err, tracker.ErrNotFound) || (err == nil && len(card.Pending) == 0)
	})
	events, err := r.store.EventListByCard(r.Context(), tenant, id, math.MaxInt64, 1000)
	require.NoError(r, err)
	for _, e := range slices.Backward(events) {
		if e.FromApplication() {
			out = append(out, int(e.Change.Version))
		}
	}
	return out
}

func TestE9_VersionsOrderTheOutbox(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	r.another("two")
	var docs []bson.M
	for i := range 10 {
		docs = append(docs, changeDoc(i, 4, bson.M{"move": "done"}), changeDoc(float64(i), 3, bson.M{"move": "doing"}),
			changeDoc(int64(i), 2, bson.M{"comment": "/go", "add_labels": bson.A{"x"}}), changeDoc(strconv.Itoa(i), 1, placed("create", "todo")))
	}
	for i := range 30 {
		docs = append(docs, changeDoc(100+i, 1+i, placed("import", "ready")))
	}
	// This card has more than a page: a gap, then an import, and then changes that can apply before a deletion.
	var want []int
	for version := 1; version <= 130; version++ {
		fields := map[int]bson.M{1: placed("create", "todo"), 70: placed("import", "todo"), 130: {"delete": true}}[version]
		if version != 40 {
			docs = append(docs, changeDoc("long", version, fields))
		}
		if version < 40 || version >= 70 {
			want = append(want, version)
		}
	}
	outbox := changesOf(t, store)
	outbox.insert(docs...)
	outbox.await(0, bson.M{})
	outbox.insert(changeDoc("long", 2, nil), changeDoc("long", 3, nil)) // repeats after the deletion
	outbox.await(0, bson.M{})
	assert.Equal(t, want, r.versions("long"))
	for i := range 10 {
		assert.Equal(t, []int{1, 2, 3, 4}, r.versions(strconv.Itoa(i)))
	}
	r.idle()
	for i := range 10 {
		card := r.keyed(strconv.Itoa(i))
		assert.Equal(t, "done", card.Column)
		assert.Equal(t, []string{"u42"}, card.Assignees)
	}
	rows, err := store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100})
	require.NoError(t, err)
	fired := make(map[string]int)
	for i := range rows {
		fired[tracker.NameOf(rows[i].SubscriptionID)]++
	}
	assert.Equal(t, map[string]int{"go": 10, "take": 10}, fired)
}

func TestCardOutboxReadsWhatDriversAndMappersWrite(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	object := bson.NewObjectID()
	id := uuid.New()
	day := time.Date(2026, 3, 31, 0, 0, 0, 0, time.UTC)
	outbox := changesOf(t, store)
	outbox.insert(
		changeDoc(object, 1, bson.M{"__v": 0, "createdAt": day, "import": bson.M{"_id": object, "board": "work", "column": "todo", "due": day, "active_at": day}, "assign": bson.A{}}),
		changeDoc(object.Hex(), 2, bson.M{"version": 2.0, "actor": object, "assign": bson.A{object, 7}, "title": nil, "delete": false, "create": bson.M{"labels": bson.A{}}}),
		changeDoc(bson.Binary{Subtype: bson.TypeBinaryUUID, Data: id[:]}, 1, placed("create", "todo")),
		changeDoc(int64(math.MaxInt64), 1, placed("create", "todo")),
	)
	change := tracker.CardChange{Key: id.String(), Version: 2, Title: new("$title")}
	require.ErrorContains(t, boardmongo.InsertCardChange(t.Context(), store.Database(), tenant, change), "no transaction")
	require.ErrorContains(t, boardmongo.InsertCardChange(t.Context(), store.Database(), tenant, tracker.CardChange{Key: "a"}), "version: must be")
	session, err := store.Database().Client().StartSession()
	require.NoError(t, err)
	defer session.EndSession(t.Context())
	_, err = session.WithTransaction(t.Context(), func(ctx context.Context) (any, error) {
		return nil, boardmongo.InsertCardChange(ctx, store.Database(), tenant, change)
	})
	require.NoError(t, err)
	outbox.await(0, bson.M{"_rejected": nil})
	assert.Equal(t, []string{object.Hex(), "7"}, r.keyed(object.Hex()).Assignees)
	assert.Equal(t, "2026-03-31", r.keyed(object.Hex()).Due)
	assert.Equal(t, "$title", r.keyed(id.String()).Title)
	assert.EqualValues(t, 1, r.keyed("9223372036854775807").Version)
	r.change(http.StatusOK, id.String(), 2, `"title":"$title"`) // the same content on either way
}

// stuck returns the causes that status gives, by card.
func (r *replica) stuck() map[string]string {
	r.Helper()
	causes := make(map[string]string)
	for _, t := range decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles {
		if t.Kind == ops.TroubleCardChanges {
			causes[t.Card] = t.Cause
		}
	}
	return causes
}

func TestStuckChangesAreNamedAndRepaired(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	outbox := changesOf(t, store)
	outbox.insert(
		changeDoc("gap", 2, nil), changeDoc("gap", 3, nil), changeDoc("good", 1, placed("create", "todo")),
		changeDoc("board", 1, bson.M{"create": bson.M{"board": "later", "column": "todo"}}), changeDoc("board", 2, nil),
		changeDoc("column", 1, placed("create", "later")),
		changeDoc("bad", 1, bson.M{"craete": 1}), changeDoc("bad", 2, nil), changeDoc("text", 1, bson.M{"version": "1"}), changeDoc(1.5, 1, nil),
	)
	outbox.await(0, bson.M{"_cause": nil})
	recent, err := store.CardOutboxStuck(t.Context(), nil, store.Now().Add(-time.Hour))
	require.NoError(t, err)
	assert.Len(t, recent, 3, "at first, only the rejected ones count")
	_, err = outbox.coll.UpdateMany(t.Context(), bson.M{"_waiting": "first"}, bson.M{"$set": bson.M{"_since": store.Now().Add(-time.Hour)}})
	require.NoError(t, err)
	want := map[string]string{
		"key:gap": "expected version 1", "key:board": "create.board: there is no board", "key:column": "create.column: the board work has no such column",
		"key:bad": `"craete": unknown field`, "key:text": "version: must be an integer", "": "key: must be a string or an integer",
	}
	stuck := r.stuck()
	assert.Len(t, stuck, len(want))
	for card, cause := range want {
		assert.Contains(t, stuck[card], cause)
	}
	assert.Contains(t, r.attention(r.admin), "key:gap")
	report, err := (&ops.Fsck{Store: store, LookAgain: time.Millisecond}).Check(t.Context())
	require.NoError(t, err)
	assert.Len(t, report.Findings, len(want))
	health := ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	incidents, err := health.Incidents(t.Context(), tenant, nil)
	require.NoError(t, err)
	assert.Contains(t, fmt.Sprint(incidents), "a change of the card key:gap waits")

	r.call(http.StatusCreated, "POST "+home+"/boards", `{"name":"later","columns":[{"id":"todo"}]}`)
	outbox.insert(changeDoc("gap", 1, placed("create", "todo")), changeDoc("bad", 3, placed("import", "todo")), changeDoc("column", 2, bson.M{"delete": true}))
	r.change(http.StatusOK, "text", 5, `"import":`+inTodo)
	outbox.await(1, bson.M{})
	assert.Equal(t, []int{1, 2, 3}, r.versions("gap"))
	assert.Equal(t, []int{1, 2}, r.versions("board"))
}

// slowRetries is a store that fails to read one card, and on which the retries of waiting changes never end.
type slowRetries struct {
	*boardmongo.Store
	newRead atomic.Int64
	hung    atomic.Bool
}

func (s *slowRetries) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	page, err := s.Store.CardOutboxPage(ctx, waiting, after, except)
	if !waiting {
		s.newRead.Add(int64(len(page)))
	}
	for i := 0; waiting && i < len(page); i++ {
		page[i].Change.Key = "retry"
	}
	return page, err
}

func (s *slowRetries) CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error) {
	if keys[0] == "retry" {
		s.hung.Store(true)
		<-ctx.Done()
	}
	return s.Store.CardOutboxCounts(ctx, tenantID, keys)
}

func (s *slowRetries) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if slices.Contains(ids, tracker.KeyedCardID("damaged")) {
		return nil, errors.New("damaged")
	}
	return s.Store.CardsGet(ctx, tenantID, ids)
}

func TestE9_WaitingChangesDelayNoOtherCard(t *testing.T) {
	t.Parallel()
	store := &slowRetries{Store: testdb.Store(t)}
	r := start(t, store, application, "SECRET")
	docs := []bson.M{changeDoc("damaged", 1, placed("create", "todo"))}
	for i := range 120 { // more than a page
		docs = append(docs, changeDoc(i, 2, nil), changeDoc("long", 2+i, nil))
	}
	outbox := changesOf(t, store.Store)
	outbox.insert(docs...)
	outbox.await(0, bson.M{"_waiting": nil})
	wait.Until(t, "a retry hangs", store.hung.Load)
	store.newRead.Store(0)
	outbox.insert(changeDoc("other", 1, placed("create", "todo")))
	outbox.await(len(docs), bson.M{})
	assert.EqualValues(t, 1, r.keyed("other").Version)
	assert.EqualValues(t, 1, store.newRead.Load())

	outbox.insert(changeDoc("long", 1, placed("create", "todo")))
	outbox.await(0, bson.M{"key": "long"})
	assert.EqualValues(t, 121, r.keyed("long").Version, "a filled gap needs no retry")
}

func TestStorm_CardOutboxBacklog(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application+"      - {name: own, on: {board: work, kinds: [card.created]}, max_per_minute: 1, do: {add_labels: [x]}}\n", "SECRET")
	var docs []bson.M
	backlogAndStorm(r, "own", func(i int, at time.Time) {
		docs = append(docs, changeDoc(i, 1, bson.M{"createdAt": at, "create": bson.M{"board": "work", "column": "todo"}}))
	}, func() {
		r.stop()
		changesOf(t, store).insert(docs...)
		docs = nil
		r = r.another(uuid.NewString())
		changesOf(t, store).await(0, bson.M{})
	})
}

func TestCardOutboxSurvivesBackupsAndEndsWithItsTenant(t *testing.T) {
	t.Parallel()
	backup := func(store trigger.Store) *archive.Restore {
		var file bytes.Buffer
		require.NoError(t, archive.Write(t.Context(), &file, store))
		return &archive.Restore{Archive: &file, Progress: func(string, []byte) error { return nil }, Resume: true}
	}
	source, target := testdb.Store(t), testdb.Store(t)
	r := start(t, source, application, "SECRET")
	r.change(http.StatusOK, "a", 1, `"create":`+inTodo)
	r.stop()
	changesOf(t, source).insert(changeDoc("a", 2, bson.M{"_id": bson.NewObjectID()}), changeDoc("gap", 2, nil), changeDoc("bad", 0, nil), changeDoc("a", 2, bson.M{"tenant_id": "ghost"}))

	path, restore := filepath.Join(t.TempDir(), "restored.db"), backup(source)
	require.NoError(t, boardmem.Load(t.Context(), path, restore.Documents, restore.Finish))
	assert.Equal(t, 4, restore.CardChanges)
	embedded, err := boardmem.Open(path)
	require.NoError(t, err)
	restore = backup(embedded)
	require.NoError(t, embedded.Close())
	require.NoError(t, boardmongo.Load(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: target.Database().Name()}, restore.Documents, restore.Finish))

	r.store = target
	r = r.another("restored")
	changesOf(t, target).await(0, bson.M{"_cause": nil})
	assert.EqualValues(t, 2, r.keyed("a").Version)
	r.stop()
	_, err = target.TenantPurge(t.Context(), tenant, 100)
	require.NoError(t, err)
	changesOf(t, target).await(1, bson.M{})
}
