//go:build soak

package application

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func TestSoakShardsKeepTheCopiesEqual(t *testing.T) {
	cluster := testdb.StartCluster(t, 1, 1)
	for _, shard := range cluster.Shards { // a chunk can return only after its orphans are deleted
		shard.Run(shard.Primary(), bson.D{{Key: "setParameter", Value: 1}, {Key: "orphanCleanupDelaySecs", Value: 1}}, nil)
	}
	uri := cluster.User("triggerd", "clusterManager", "readWriteAnyDatabase")
	openSharded := func(name string) *boardmongo.Store {
		store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: uri, Database: name})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, store.Close(context.Background())) })
		require.NoError(t, store.Shard(t.Context(), func(string) {}))
		return store
	}
	h := &roughHistory{fleet: newFleetOn(t, uri, openSharded("triggerd")), random: rand.New(rand.NewPCG(random.Seed(t), 1))}
	h.newDatabase = func() string { return openSharded("restored").Database().Name() }
	moves := 0
	h.disturb = func() (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		var mover sync.WaitGroup
		mover.Go(func() {
			for ; ctx.Err() == nil; moves++ {
				collections := []string{"cards", "board_events", "trigger_effects"}
				to := cluster.Shards[moves/len(collections)%2]
				cluster.MoveTenant(h.database.Name(), collections[moves%len(collections)], tenant, to)
			}
		})
		stop = func() {
			cancel()
			mover.Wait()
		}
		t.Cleanup(stop)
		return stop
	}
	h.play()
	t.Logf("%d moves of chunks", moves)
	require.Greater(t, moves, 6, "each collection must have moved")
}
