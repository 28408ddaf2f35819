package cuts

import (
	"context"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

var polledTenants = []string{tenant, "beta", "gamma"}

// pollStory has the commands that the tenants of a poll of card_outbox share. Each tenant creates a card, and moves it.
var pollStory = story{
	name: "outbox",
	setup: func(w *world) {
		ctx := w.t.Context()
		var docs []bson.M
		for _, id := range polledTenants {
			require.NoError(w.t, w.store.Tenants().Save(ctx, &trigger.Tenant{ID: id, Revision: 1}))
			require.NoError(w.t, w.store.Boards().Save(ctx, &tracker.Board{
				TenantID: id, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}, {ID: "ready"}}},
			}))
			docs = append(docs,
				bson.M{"tenant_id": id, "key": "a", "version": 1, "actor": "mona", "create": bson.M{"board": "b1", "column": "open", "labels": bson.A{"bug"}}},
				bson.M{"tenant_id": id, "key": "a", "version": 2, "actor": "mona", "move": "ready"},
			)
		}
		_, err := w.cardOutbox().InsertMany(ctx, docs)
		require.NoError(w.t, err)
		w.bot("bot")
		w.subscribe("s1", "bot", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindMoved} })
	},
	steps: []step{readOutbox}, owed: 1,
	check: func(w *world) {
		for _, id := range polledTenants {
			w.await("the cursor of "+id, func() bool {
				head, err := w.store.HeadGet(w.t.Context(), id)
				return err == nil && head.Cursor == head.Seq
			})
			events, err := w.store.EventList(w.t.Context(), id, 0, 100)
			require.NoError(w.t, err)
			var versions []int64
			for _, e := range events {
				if e.FromApplication() {
					versions = append(versions, e.Change.Version)
				}
			}
			require.Equal(w.t, []int64{1, 2}, versions, id)
		}
	},
}

func (w *world) cardOutbox() *mongo.Collection {
	store, ok := w.store.(*boardmongo.Store)
	require.True(w.t, ok)
	return store.Database().Collection("card_outbox")
}

// readOutbox runs the reader until the outbox is empty, or for about the time between two polls.
func readOutbox(ctx context.Context, w *world, r *replica) error {
	reader := r.EventOutbox
	if _, hidesOutbox := r.store.(later); hidesOutbox {
		reader = engine.New(engine.Params{Store: w.store, Name: "reader"}).EventOutbox
	}
	defer r.start(w.t, reader)()
	for range 50 {
		if left, err := w.cardOutbox().CountDocuments(ctx, bson.D{}); err != nil || left == 0 {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
	return errNotYet
}
