package application

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withoutBacklog is a store whose savings don't wait.
type withoutBacklog struct{ *boardmongo.Store }

func (s withoutBacklog) VisiblePorts() storeports.Ports {
	all := storeports.Of(s.Store)
	all.OutboxBacklog = nil
	return all
}

func TestT7_ASavingBesideEmptyOutboxesCostsTwoCommands(t *testing.T) {
	t.Parallel()
	for name, saving := range savings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			commands := func(wrap func(*boardmongo.Store) trigger.Store) int64 {
				store := testdb.Store(t)
				s := newSite(t, wrap(store))
				server := httptest.NewServer(api.New(api.Params{Store: s.store, Sealer: s.sealer}))
				defer server.Close()
				s.url = server.URL
				s.apply(configWith(saving.before))
				var n atomic.Int64
				store.ObserveCommands(func(string, time.Duration, bool) { n.Add(1) })
				saving.save(s)
				return n.Load()
			}
			without := commands(func(s *boardmongo.Store) trigger.Store { return withoutBacklog{s} })
			assert.Equal(t, without+2, commands(func(s *boardmongo.Store) trigger.Store { return s }))
		})
	}
}

func TestT7_MongoDBsBacklogHasTheEarlierChangesThatAreNotStuck(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	ctx := t.Context()
	insert := func(coll string, docs ...bson.M) {
		for some := range slices.Chunk(docs, 500) {
			_, err := store.Database().Collection(coll).InsertMany(ctx, some)
			require.NoError(t, err)
		}
	}
	future := store.Now().Add(time.Hour)
	stuck := bson.M{"_waiting": "first", "_cause": "an earlier change is missing", "_retry_at": future}
	for _, coll := range []string{"card_outbox", "board_outbox"} {
		insert(coll,
			bson.M{"tenant_id": "other"},
			bson.M{"tenant_id": tenant, "_rejected": tenant},
			bson.M{"tenant_id": tenant, "_waiting": "first", "_cause": "there is no such column", "_retry_at": store.Now()},
			bson.M{"tenant_id": tenant, "_waiting": "behind", "_cause": "", "_retry_at": future},
		)
	}
	backlog, err := storeports.Of(store).OutboxBacklog.Backlog(ctx, tenant)
	require.NoError(t, err)
	require.Nil(t, backlog)

	remains := func() bool {
		remains, err := backlog.Remains(ctx)
		require.NoError(t, err)
		return remains
	}
	for _, c := range []struct {
		coll string
		doc  bson.M
	}{
		{"card_outbox", bson.M{"_id": bson.NewObjectID()}},
		{"board_outbox", bson.M{"_id": 7}},
		{"card_outbox", bson.M{"_id": "set aside", "_waiting": "behind", "_cause": "", "_retry_at": store.Now().Add(-time.Second)}},
		{"card_outbox", bson.M{"_id": bson.M{"n": 1}, "_waiting": "behind", "_cause": "there is no tenant", "_retry_at": future}},
	} {
		c.doc["tenant_id"] = tenant
		insert(c.coll, c.doc)
		backlog, err = storeports.Of(store).OutboxBacklog.Backlog(ctx, tenant)
		require.NoError(t, err)
		require.NotNil(t, backlog, c.doc)
		insert(c.coll, bson.M{"_id": "later", "tenant_id": tenant})
		assert.True(t, remains(), c.doc)
		_, err = store.Database().Collection(c.coll).UpdateByID(ctx, c.doc["_id"], bson.M{"$set": stuck})
		require.NoError(t, err)
		assert.False(t, remains(), c.doc)
		_, err = store.Database().Collection(c.coll).DeleteOne(ctx, bson.M{"_id": "later"})
		require.NoError(t, err)
	}

	const many = 5001 // more than a backlog remembers
	docs := make([]bson.M, many)
	for i := range docs {
		docs[i] = bson.M{"_id": i + 1, "tenant_id": tenant}
	}
	insert("card_outbox", docs...)
	backlog, err = storeports.Of(store).OutboxBacklog.Backlog(ctx, tenant)
	require.NoError(t, err)
	for _, applied := range []int{1000, many - 1, many} {
		require.True(t, remains(), "before %d", applied)
		_, err = store.Database().Collection("card_outbox").DeleteMany(ctx, bson.M{"_id": bson.M{"$lte": applied}})
		require.NoError(t, err)
	}
	assert.False(t, remains())
}

func TestT7_ANewTriggerFiresForNoChangeOfMongoDBsOutboxes(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	s := newSite(t, store)
	s.url = "http://" + s.serve(t.Context(), &world{})
	s.apply(configWith("  []\n"))
	create := func(key string) bson.M {
		return bson.M{"tenant_id": tenant, "key": key, "version": 1, "actor": "u42", "create": bson.M{"board": "fresh", "column": "done", "title": key}}
	}
	_, err := store.Database().Collection("board_outbox").InsertOne(t.Context(),
		bson.M{"tenant_id": tenant, "board": "fresh", "version": 1, "columns": bson.A{bson.M{"id": "todo"}, bson.M{"id": "done"}}})
	require.NoError(t, err)
	docs := []bson.M{{"tenant_id": tenant, "key": "gap", "version": 3}, {"tenant_id": tenant, "key": "gap", "version": 4}}
	for i := range 5 {
		docs = append(docs, create(fmt.Sprint("T-", i)))
	}
	_, err = store.Database().Collection("card_outbox").InsertMany(t.Context(), docs)
	require.NoError(t, err)

	saved := s.call("POST subscriptions", `{"name": "back", "on": {"board": "fresh", "to": "done"}, "do": {"move": "todo"}}`)
	assert.Empty(t, decode[api.Subscription](t, saved).Warnings)
	_, err = store.Database().Collection("card_outbox").InsertOne(t.Context(), create("later"))
	require.NoError(t, err)
	wait.Until(t, "the trigger has moved the later card", func() bool {
		card := s.keyedCards()["later"]
		return card != nil && card.ColumnID == "todo"
	})
	assert.Equal(t, 1, s.count("effects?subscription=back"))
}

func TestT7_ANewTriggerFiresForNoChangeOfALongBacklog(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	s := newSite(t, store)
	idle := httptest.NewServer(api.New(api.Params{Store: s.store, Sealer: s.sealer})) // it reads no outbox
	defer idle.Close()
	s.url = idle.URL
	s.apply(configWith("  []\n"))
	insert := func(docs ...bson.M) {
		for some := range slices.Chunk(docs, 500) {
			_, err := store.Database().Collection("card_outbox").InsertMany(t.Context(), some)
			require.NoError(t, err)
		}
	}
	create := func(key any) bson.M {
		return bson.M{"tenant_id": tenant, "key": key, "version": 1, "actor": "u42", "create": bson.M{"board": "work", "column": "done"}}
	}
	docs := []bson.M{create(bson.NewObjectID()), create(int64(7))}
	for len(docs) < 6000 {
		docs = append(docs, create(fmt.Sprint("T-", len(docs))))
	}
	insert(docs...)
	saved := s.call("POST subscriptions", `{"name": "new", "on": {"kinds": ["card.created"]}, "do": {"add_labels": ["new"]}}`)
	assert.Empty(t, decode[api.Subscription](t, saved).Warnings)

	later := create("later") // its sender's clock is behind
	later["_id"] = bson.NewObjectIDFromTimestamp(time.Now().Add(-time.Hour))
	later["at"] = time.Now().Add(-time.Hour)
	insert(later)
	s.url = "http://" + s.serve(t.Context(), &world{})
	events := int64(len(docs)) + 2 // with the later card and its label
	// One deadline is too short for the whole backlog on a busy machine.
	for matched := int64(0); matched < events; {
		matched = min(matched+500, events)
		wait.Until(t, fmt.Sprint(matched, " changes are matched"), func() bool {
			head, err := store.HeadGet(t.Context(), tenant)
			return err == nil && head.Cursor >= matched
		})
	}
	assert.Equal(t, 1, s.count("effects?subscription=new"))
	assert.Contains(t, s.call("GET cards/key:later", ""), `"labels":["new"]`)
}
