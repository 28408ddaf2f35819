package customevents

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestChangesWaitTenMinutesForTheirTenant(t *testing.T) {
	t.Parallel()
	store := &lateBoards{Store: testdb.Store(t)}
	r := start(t, store.Store, application, "SECRET")
	boards, cards := boardChangesOf(t, store.Store), changesOf(t, store.Store)
	late := bson.NewObjectID()
	for _, id := range []any{late, "ghost"} {
		boards.insert(boardDoc("work", 1, bson.M{"tenant_id": id}))
		cards.insert(changeDoc("a", 1, bson.M{"tenant_id": id, "create": bson.M{"board": "work", "column": "todo"}}))
	}
	for _, outbox := range []changes{boards, cards} {
		outbox.await(2, bson.M{"_cause": bson.Regex{Pattern: "there is no tenant"}})
		outbox.age(9 * time.Minute)
		outbox.await(2, bson.M{"_retry_at": bson.M{"$gt": time.Now()}, "_rejected": nil})
	}
	status := r.call(http.StatusOK, "GET /v1/status", "")
	assert.NotContains(t, status, "ghost")
	assert.NotContains(t, status, late.Hex())

	r.stop()
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: late.Hex(), Revision: 1}))
	cards.age(11 * time.Minute) // the board's retry is not due
	r.store = store
	r = r.another("two")
	cards.await(0, bson.M{"_rejected": nil, "_cause": bson.Regex{Pattern: "there is no tenant"}})
	card, err := tracker.CardGet(t.Context(), store, late.Hex(), tracker.KeyedCardID("a"))
	require.NoError(t, err)
	assert.Equal(t, "todo", card.ColumnID)

	boards.age(11 * time.Minute)
	r.store = store.Store
	r = r.another("three")
	for _, outbox := range []changes{boards, cards} {
		outbox.await(1, bson.M{"_rejected": "", "tenant_id": "ghost"})
	}
	status = r.call(http.StatusOK, "GET /v1/status", "")
	assert.Contains(t, status, "there is no tenant ghost")
	assert.NotContains(t, status, `"tenant":"ghost"`)
}

// endlessFlood is a store on which the first page of each poll has only documents of the tenant zzz, as if
// each of its pages were done before the next poll.
type endlessFlood struct{ *boardmongo.Store }

func notFlooding(tenantIDs []string) []string {
	return slices.DeleteFunc(slices.Clone(tenantIDs), func(id string) bool { return id == "zzz" })
}

func (s endlessFlood) OutboxWaiting(ctx context.Context, after *string, except []string) ([]trigger.OutboxEntry, error) {
	return s.Store.OutboxWaiting(ctx, after, notFlooding(except))
}

func (s endlessFlood) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	return s.Store.CardOutboxPage(ctx, waiting, after, notFlooding(except))
}

func (s endlessFlood) BoardOutboxPage(ctx context.Context, after *string, except []string) ([]cardoutbox.BoardEntry, error) {
	return s.Store.BoardOutboxPage(ctx, after, notFlooding(except))
}

func (s endlessFlood) Tenants() trigger.Table[trigger.Tenant] { return hungTenant{s.Store.Tenants()} }

// hungTenant never returns the tenant zzz, whose documents therefore stay.
type hungTenant struct{ trigger.Table[trigger.Tenant] }

func (h hungTenant) Get(ctx context.Context, tenantID, id string) (*trigger.Tenant, error) {
	if id == "zzz" {
		<-ctx.Done()
	}
	return h.Table.Get(ctx, tenantID, id)
}

func TestAnObjectIDNamesATenantInEachOutboxDespiteAFlood(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, endlessFlood{store}, application, "SECRET")
	boards, cards := boardChangesOf(t, store), changesOf(t, store)
	events := changes{t, store.Database().Collection("event_outbox")}
	for _, outbox := range []changes{boards, cards, events} {
		outbox.insert(slices.Repeat([]bson.M{{"tenant_id": "zzz"}}, 100)...)
	}
	own := bson.M{"tenant_id": bson.M{"$ne": "zzz"}}
	ids := []bson.ObjectID{{1}, {2}}
	for _, id := range ids {
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: id.Hex(), Revision: 1}))
		boards.insert(boardDoc("work", 1, bson.M{"tenant_id": id}))
		events.insert(bson.M{"tenant_id": id, "kind": "ci.failed"})
	}
	boards.await(0, own)
	events.await(0, own)
	r.stop()

	id := ids[1]
	cards.insert(
		changeDoc("a", 1, bson.M{"tenant_id": id, "create": bson.M{"board": "work", "column": "todo"}}),
		changeDoc("a", 2, bson.M{"tenant_id": id.Hex()}), changeDoc("a", 3, bson.M{"tenant_id": id}), changeDoc("a", 5, bson.M{"tenant_id": id}),
	)
	boards.insert(boardDoc("bad id", 1, bson.M{"tenant_id": id}))
	pending, err := store.PendingVersions(t.Context(), id.Hex(), []string{"a"})
	require.NoError(t, err)
	assert.ElementsMatch(t, []int64{1, 2, 3, 5}, pending["a"].Versions, "timers wait for them")
	r = r.another("two")
	cards.await(1, own)
	cards.await(1, bson.M{"_waiting": "first"})
	boards.await(1, bson.M{"_rejected": id.Hex()})
	cards.age(time.Hour)
	status := r.call(http.StatusOK, "GET /v1/tenants/"+id.Hex()+"/status", "")
	assert.Contains(t, status, "expected version 4")
	assert.Contains(t, status, "board: must match")
	r.stop()

	for _, outbox := range []changes{boards, cards} {
		outbox.insert(bson.M{"tenant_id": id}, bson.M{"tenant_id": id, "_rejected": ""}, bson.M{"tenant_id": ids[0]})
	}
	_, err = store.TenantPurge(t.Context(), id.Hex(), 100)
	require.NoError(t, err)
	boards.await(1, own)
	cards.await(1, own)
}

// slowImports is a store on which the cards of an import are not read before open is closed.
type slowImports struct {
	*boardmongo.Store
	open chan struct{}
	hung atomic.Bool
}

func (s *slowImports) CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error) {
	if len(keys) > 25 {
		s.hung.Store(true)
		select {
		case <-s.open:
		case <-ctx.Done():
		}
	}
	return s.Store.CardOutboxCounts(ctx, tenantID, keys)
}

func TestE9_APersonsChangePassesBulkWork(t *testing.T) {
	t.Parallel()
	for name, fields := range map[string]bson.M{
		"import": placed("import", "todo"),
		"bulk":   {"bulk": "gesture", "create": bson.M{"board": "work", "column": "todo"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store := &slowImports{Store: testdb.Store(t), open: make(chan struct{})}
			r := start(t, store, application, "SECRET")
			r.stop()
			outbox := changesOf(t, store.Store)
			var docs []bson.M
			for i := range 130 { // more than a page
				docs = append(docs, changeDoc(i, 1, fields))
			}
			outbox.insert(docs...)
			r = r.another("two")
			wait.Until(t, "the bulk work has begun", store.hung.Load)
			outbox.await(0, bson.M{"_waiting": nil})

			outbox.insert(changeDoc("new", 1, placed("create", "todo")), changeDoc(129, 2, bson.M{"move": "done"}))
			outbox.await(129, bson.M{})
			assert.Equal(t, []int{1}, r.versions("new"))
			assert.Equal(t, []int{1, 2}, r.versions("129"), "a card's own import comes first")
			close(store.open)
			outbox.await(0, bson.M{})
			assert.Equal(t, []int{1}, r.versions("0"))
		})
	}
}

// The index has the changes that were set aside before those that wait for a retry, whatever their tenants.
func TestBulkWorkDelaysNoOtherTenantsRetry(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, application, "SECRET")
	r.stop()
	outbox := changesOf(t, store)
	past := time.Now().Add(-time.Minute)
	outbox.insert(slices.Repeat([]bson.M{{"tenant_id": "zzz", "_waiting": "behind", "_retry_at": past}}, 100)...)
	outbox.insert(changeDoc("a", 1, bson.M{"create": bson.M{"board": "work", "column": "todo"}, "_waiting": "first", "_retry_at": past, "_cause": "a cause"}))
	r.store = &firstPassOnly{Store: store}
	r.another("two")
	outbox.await(0, bson.M{"key": "a"})
}

// firstPassOnly is a store that reports waiting changes to one poll, and on which the tenant zzz hangs.
type firstPassOnly struct {
	*boardmongo.Store
	polled atomic.Bool
}

func (s *firstPassOnly) OutboxesDue(ctx context.Context) (cardoutbox.Due, error) {
	due, err := s.Store.OutboxesDue(ctx)
	if s.polled.Swap(true) {
		<-ctx.Done()
	}
	return due, err
}

func (s *firstPassOnly) Tenants() trigger.Table[trigger.Tenant] { return hungTenant{s.Store.Tenants()} }

func TestARejectedDocumentWithAnObjectIDNeedsNoRoom(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	start(t, store, application, "SECRET")
	doc := bson.M{"_id": 1, "tenant_id": bson.NewObjectID(), "title": ""}
	empty, err := bson.Marshal(doc)
	require.NoError(t, err)
	doc["title"] = strings.Repeat("x", 16*mib-len(empty))
	boards := boardChangesOf(t, store)
	boards.insert(doc)
	boards.await(1, bson.M{"_rejected": ""})
}
