package boardmongo_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestShardRejectsWhatItWouldBreak(t *testing.T) {
	t.Parallel()
	s, ctx := testdb.Store(t), t.Context()
	require.ErrorContains(t, s.Shard(ctx, func(string) {}), "not a mongos")
	insert := func(coll string, doc bson.M) {
		_, err := s.Database().Collection(coll).InsertOne(ctx, doc)
		require.NoError(t, err)
	}
	require.NoError(t, s.CheckShardable(ctx))
	insert("schema", bson.M{"_id": "indexes"})
	require.ErrorContains(t, s.CheckShardable(ctx), "triggerd migrate")
}

// A running store keeps its slots while the index is replaced, and a later start keeps the new layout.
func TestSlotsAreGuardedInBothLayouts(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	var s *boardmongo.Store
	guarded := func() {
		_, err := s.Database().Collection("trigger_effects").InsertOne(ctx, bson.M{"_id": "a/2", "tenant_id": "a", "slot": trigger.SlotID("a", "bot", 0)})
		require.ErrorContains(t, err, "duplicate key")
		holders, err := s.EffectList(ctx, trigger.EffectQuery{TenantID: "a", SlotsOf: "bot", Limit: 10})
		require.NoError(t, err)
		assert.Len(t, holders, 1)
	}
	drops := 0
	s, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: testdb.Name(t), Timeout: time.Minute, Monitor: &event.CommandMonitor{
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			if e.CommandName == "dropIndexes" {
				drops++
				guarded()
			}
		},
	}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close(context.Background())) })
	names := func() (names []string) {
		indexes, err := s.Database().Collection("trigger_effects").Indexes().ListSpecifications(ctx)
		require.NoError(t, err)
		for _, ix := range indexes {
			names = append(names, ix.Name)
		}
		return names
	}
	require.NoError(t, s.SchemaApply(ctx))
	_, err = s.Database().Collection("trigger_effects").InsertOne(ctx, bson.M{"_id": "a/1", "tenant_id": "a", "slot": trigger.SlotID("a", "bot", 0)})
	require.NoError(t, err)
	guarded()
	require.NotContains(t, names(), "tenant_slot")
	require.NotContains(t, names(), "tenant_id_hashed")

	require.NoError(t, s.ApplyShardedSchema(ctx))
	require.Equal(t, 1, drops)
	require.NoError(t, s.SchemaApply(ctx))
	require.NotContains(t, names(), "slot")
	guarded()
	indexes, err := s.SchemaCheck(ctx)
	require.NoError(t, err)
	require.Contains(t, indexes, boardmongo.SchemaIndex{Collection: "cards", Index: "tenant_id_hashed", Status: boardmongo.SchemaReady})
	for _, ix := range indexes {
		require.Equal(t, boardmongo.SchemaReady, ix.Status, ix.Index)
	}
}

// Behind a router, each kind of read waits for the time of the latest response.
func TestT7_ReadsBehindARouterNeverGoBack(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	var seen, after bson.Timestamp
	s, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(t), Database: testdb.Store(t).Database().Name(), Timeout: time.Minute, Monitor: &event.CommandMonitor{
		Started: func(_ context.Context, e *event.CommandStartedEvent) {
			after.T, after.I, _ = e.Command.Lookup("readConcern", "afterClusterTime").TimestampOK()
		},
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			seen.T, seen.I, _ = e.Reply.Lookup("operationTime").TimestampOK()
		},
	}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close(context.Background())) })
	_, err = s.EventList(ctx, "a", 0, 1)
	require.NoError(t, err)
	require.Zero(t, after, "a replica set has epochs instead")

	s.BehindRouter()
	for i, read := range []func() error{
		func() error { _, err := s.EventList(ctx, "a", 0, 1); return err },
		func() error { _, err := s.CardsGet(ctx, "a", []string{"c"}); return err },
		func() error { _, err := s.RunOutputGet(ctx, "a", "a/1"); return err },
	} {
		require.NoError(t, s.EventFillVoids(ctx, "a", []int64{int64(i + 1)}))
		written := seen
		require.NotZero(t, written)
		if err := read(); err != nil {
			require.ErrorIs(t, err, tracker.ErrNotFound)
		}
		require.False(t, after.Before(written), "read %d", i)
	}
}
