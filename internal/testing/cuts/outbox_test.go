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
)

var polledTenants = []string{tenant, "beta", "gamma"}

// pollStory has the commands that the tenants of a poll of card_outbox share. Each tenant creates a card, and moves it.
// A rule then comments on it, so the tenants also share the commands of the tail and of their actions.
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
			rule := &trigger.Subscription{TenantID: id, ID: "rule", SubscriptionSpec: trigger.SubscriptionSpec{
				On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved}}, Do: &trigger.CardAction{Comment: "Moved"},
			}}
			rule.Edited(w.store.Now())
			require.NoError(w.t, w.store.Subscriptions().Save(ctx, rule))
			_, err := w.store.HeadLift(ctx, id)
			require.NoError(w.t, err)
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
			w.await("the action and the cursor of "+id, func() bool { return w.hasActed(id) })
			events, err := w.store.EventList(w.t.Context(), id, 0, 100)
			require.NoError(w.t, err)
			var versions []int64
			comments := 0
			for _, e := range events {
				if e.Kind == tracker.KindCommented {
					comments++
				}
				if e.FromApplication() {
					versions = append(versions, e.Change.Version)
				}
			}
			require.Equal(w.t, []int64{1, 2}, versions, id)
			require.Equal(w.t, 1, comments, id)
		}
	},
}

// hasActed reports whether a tenant's rule has ended, and all its events have left their card and are matched.
func (w *world) hasActed(tenantID string) bool {
	ctx := w.t.Context()
	rows, err := w.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: "rule"}, Limit: 10})
	if err != nil || len(rows) != 1 || !rows[0].State.Over() {
		return false
	}
	card, err := tracker.CardGet(ctx, w.store, tenantID, tracker.KeyedCardID("a"))
	if err != nil || len(card.Pending) > 0 {
		return false
	}
	head, err := w.store.HeadGet(ctx, tenantID)
	return err == nil && head.Cursor == head.Seq
}

func (w *world) cardOutbox() *mongo.Collection {
	store, ok := w.store.(*boardmongo.Store)
	require.True(w.t, ok)
	return store.Database().Collection("card_outbox")
}

// readOutbox runs the reader until the outbox is empty, or for about the time between two polls.
func readOutbox(ctx context.Context, w *world, r *replica) error {
	defer r.start(w.t, r.EventOutbox)()
	for range 50 {
		if left, err := w.cardOutbox().CountDocuments(ctx, bson.D{}); err != nil || left == 0 {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
	return errNotYet
}
