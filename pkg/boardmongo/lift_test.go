package boardmongo_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A head can be lifted while others constantly append events.
func TestT4_LiftOfABusyTenant(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	others := testdb.Store(t)
	_, err := others.HeadLift(ctx, "acme")
	require.NoError(t, err)
	appended := int64(0)
	lifting, err := boardmongo.Connect(ctx, boardmongo.Params{
		URI: testdb.URI(t), Database: others.Database().Name(),
		Monitor: &event.CommandMonitor{Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			if e.CommandName != "find" && e.CommandName != "aggregate" {
				return
			}
			seq, err := others.SeqAllocate(ctx, "acme", 1, false)
			if err != nil || others.EventInsertMany(ctx, "acme", []trigger.Event{{
				TenantID: "acme", Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: fmt.Sprint("board:", seq)},
			}}) != nil {
				t.Error("an event could not be appended")
			}
			appended = seq
		}},
	})
	require.NoError(t, err)
	t.Cleanup(func() { _ = lifting.Close(context.Background()) })
	got, err := lifting.HeadLift(ctx, "acme")
	require.NoError(t, err)
	require.Positive(t, appended)
	require.Equal(t, got.From, got.To, "the allocator was never behind")
}

// Documents that can't be decoded don't keep a head from being lifted.
func TestT4_LiftReadsNoDamagedDocument(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := testdb.Store(t)
	for i, damage := range []bson.D{{{Key: "rank", Value: "first"}}, {{Key: "active_from_seq", Value: "now"}}} {
		id := fmt.Sprint("s", i)
		require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: id, Revision: 1, ActiveFromSeq: 7}))
		_, err := store.Database().Collection("trigger_subscriptions").UpdateOne(ctx, bson.D{{Key: "_id", Value: "acme/" + id}}, bson.D{{Key: "$set", Value: damage}})
		require.NoError(t, err)
	}
	for coll, key := range map[string]string{"board_events": "acme/000000000003", "trigger_effects": "acme/000000000009|s0"} {
		_, err := store.Database().Collection(coll).InsertOne(ctx, bson.D{{Key: "_id", Value: key}, {Key: "seq", Value: "three"}, {Key: "id", Value: 4}})
		require.NoError(t, err)
	}
	for _, key := range []string{"acme/", "acme/-x", "acme/x"} {
		_, err := store.Database().Collection("board_events").InsertOne(ctx, bson.D{{Key: "_id", Value: key}, {Key: "eid", Value: key}})
		require.NoError(t, err)
	}
	got, err := store.HeadLift(ctx, "acme")
	require.NoError(t, err)
	require.Equal(t, trigger.Lifted{Created: true, Log: true, To: 9}, got)
}

// Such a value sorts like a number, so it hides the highest readable one.
func TestT4_LiftRejectsASeqThatItCannotRead(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	_, err := store.Database().Collection("trigger_subscriptions").InsertOne(t.Context(), bson.M{"_id": "acme/s", "tenant_id": "acme", "active_from_seq": bson.A{900}})
	require.NoError(t, err)
	_, err = store.HeadLift(t.Context(), "acme")
	require.ErrorContains(t, err, "trigger_subscriptions: the highest active_from_seq is not a whole number")
}
