//go:build soak

package e2e_test

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var shardedCollections = []string{"cards", "board_events", "trigger_effects"}

// A database is sharded under load. Then one tenant migrates to the second shard, and the first one, which
// also has the unsharded collections, loses its primary.
func TestSoakShards(t *testing.T) {
	cluster := testdb.StartCluster(t, 3, 1)
	first, second := cluster.Shards[0], cluster.Shards[1]
	cluster.Run(bson.D{{Key: "enableSharding", Value: "triggerd"}, {Key: "primaryShard", Value: first.Name}})
	manager := cluster.User("triggerd", "clusterManager")
	acme := newWorkload(t, chaos.Binary, cluster.User("triggerd"))
	acme.serve(chaos.Binary, "one")
	acme.serve(chaos.Binary, "two")
	globex := acme.beside("globex")
	await := func(step string, n int) {
		acme.await(n)
		globex.await(n)
		t.Log(time.Now().Format(time.TimeOnly), step)
	}
	stopAcme, stopGlobex := acme.start(), globex.start()
	await("unsharded", 5)

	_, errOut, code := chaos.Run(t, acme.env, "schema", "shard")
	require.NotZero(t, code)
	require.Contains(t, errOut, "clusterManager")
	require.NotContains(t, acme.run(chaos.Binary, "schema", "check", "-o", "json"), "tenant_slot", "a rejected command changes nothing")
	example := manual.Example(t, "docs/reference/sharding.md", "schema shard")
	shard, doctor, _ := strings.Cut(strings.NewReplacer("triggerd ", "", `"$CLUSTER_MANAGER_URI"`, manager).Replace(example), "\n")
	for range 2 {
		acme.run(chaos.Binary, strings.Fields(shard)...)
	}
	await("sharded", 5)
	assert.Contains(t, acme.run(chaos.Binary, strings.Fields(doctor)...), "One shard has all")

	for _, coll := range shardedCollections {
		cluster.MoveTenant("triggerd", coll, "globex", second)
	}
	await("migrated", 5)
	direct := second.Connect(second.Primary()).Database("triggerd")
	require.NoError(t, direct.RunCommand(t.Context(), bson.D{{Key: "profile", Value: 2}}).Err())
	await("profiled", 10)
	require.NoError(t, direct.RunCommand(t.Context(), bson.D{{Key: "profile", Value: 0}}).Err())
	checkTargeting(t, direct)

	first.KillPrimary()
	await("failed over", 15)
	stopAcme()
	stopGlobex()
	acme.check()
	globex.check()

	acme.run(chaos.Binary, "schema", "apply")
	acme.run(chaos.Binary, "schema", "check")
	for _, flags := range [][]string{nil, {"--mongo-uri", manager}} {
		var d boardmongo.Diagnosis
		require.NoError(t, json.Unmarshal([]byte(acme.run(chaos.Binary, append([]string{"doctor", "-o", "json"}, flags...)...)), &d))
		for _, coll := range shardedCollections {
			assert.Positive(t, d.Documents[coll][first.Name], coll)
			assert.Positive(t, d.Documents[coll][second.Name], coll)
		}
	}
	t.Log(acme.run(chaos.Binary, "doctor"))
	checkSlots(t, globex)
	checkRestore(t, cluster, acme)
}

// The previous release shards a database. Under load, its replicas are then replaced, and schema shard runs again.
func TestSoakShardsOfThePreviousRelease(t *testing.T) {
	released := chaos.BuildRelease(t, chaos.PreviousRelease)
	cluster := testdb.StartCluster(t, 1, 1)
	cluster.Run(bson.D{{Key: "enableSharding", Value: "triggerd"}, {Key: "primaryShard", Value: cluster.Shards[0].Name}})
	shard := []string{"schema", "shard", "--mongo-uri", cluster.User("triggerd", "clusterManager")}
	acme := newWorkload(t, released, cluster.User("triggerd"))
	acme.run(released, shard...)
	old := acme.serve(released, "old")
	globex := &workload{t: t, tenant: "globex", env: acme.env, token: acme.token, store: acme.store, replicas: []*chaos.Replica{old}}
	globex.configure(released)
	await := func() {
		acme.await(5)
		globex.await(5)
	}
	stopAcme, stopGlobex := acme.start(), globex.start()
	await()
	for _, coll := range shardedCollections {
		cluster.MoveTenant("triggerd", coll, "acme", cluster.Shards[0])
		cluster.MoveTenant("triggerd", coll, "globex", cluster.Shards[1])
	}
	current := acme.serve(chaos.Binary, "new")
	await()
	globex.mu.Lock()
	globex.replicas = []*chaos.Replica{current}
	globex.mu.Unlock()
	acme.retire(old)
	await()
	acme.run(chaos.Binary, shard...)
	await()
	stopAcme()
	stopGlobex()
	acme.check()
	globex.check()
	acme.run(chaos.Binary, "schema", "check")
	assert.NotContains(t, acme.run(chaos.Binary, "doctor"), "Sharding is incomplete")
}

// checkTargeting reads the profile of the shard that has only globex. No command for acme alone may have reached it.
func checkTargeting(t *testing.T, shard *mongo.Database) {
	t.Helper()
	cursor, err := shard.Collection("system.profile").Find(t.Context(), bson.D{})
	require.NoError(t, err)
	var profile []struct {
		NS      string
		Command bson.Raw
	}
	require.NoError(t, cursor.All(t.Context(), &profile))
	// A scan over all tenants may continue after acme.
	acme, globex := regexp.MustCompile(`"acme/|"tenant_id": ("acme"|\{"\$eq": "acme")`), regexp.MustCompile(`"globex`)
	own := make(map[string]int)
	for _, entry := range profile {
		if command := entry.Command.String(); globex.MatchString(command) {
			own[entry.NS]++
		} else {
			assert.NotRegexp(t, acme, command)
		}
	}
	for _, coll := range shardedCollections {
		assert.Positive(t, own["triggerd."+coll], coll)
	}
}

// checkSlots has several claims compete for one slot on the sharded collection.
func checkSlots(t *testing.T, w *workload) {
	t.Helper()
	ctx, now := t.Context(), w.store.Now().Add(time.Hour) // not due for the replicas
	var rows []trigger.Effect
	for _, id := range []string{"a", "b", "c"} {
		rows = append(rows, trigger.Effect{ID: w.tenant + "/slot-" + id, TenantID: w.tenant, Lane: id, State: trigger.StatePending, NotBefore: now})
	}
	_, err := w.store.EffectMaterialize(ctx, w.tenant, rows)
	require.NoError(t, err)
	var claims sync.WaitGroup
	for _, row := range rows {
		claims.Go(func() {
			_, err := w.store.EffectClaim(ctx, trigger.ClaimParams{
				TenantID: w.tenant, Lane: row.Lane, ClaimID: row.Lane, Now: now, LeaseEnd: now, Slot: trigger.SlotID(w.tenant, "bot", 0),
			})
			if err != nil {
				assert.ErrorIs(t, err, trigger.ErrSlotTaken)
			}
		})
	}
	claims.Wait()
	holders, err := w.store.EffectList(ctx, trigger.EffectQuery{TenantID: w.tenant, SlotsOf: "bot", Limit: 10})
	require.NoError(t, err)
	assert.Len(t, holders, 1)
	effects := w.store.Database().Collection("trigger_effects")
	_, err = effects.DeleteMany(ctx, bson.M{"tenant_id": w.tenant, "lane": bson.M{"$in": bson.A{"a", "b", "c"}}})
	require.NoError(t, err)
	_, err = effects.Indexes().CreateOne(ctx, mongo.IndexModel{
		Keys: bson.D{{Key: "slot", Value: 1}}, Options: options.Index().SetUnique(true).SetPartialFilterExpression(bson.M{"slot": bson.M{"$exists": true}}),
	})
	assert.ErrorContains(t, err, "shard key", "version 0.2.0 creates this index when it starts")
}

// checkRestore restores a backup into a database that was sharded while it was empty. Orphans are not copied.
func checkRestore(t *testing.T, cluster *testdb.Cluster, w *workload) {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "backup.gz")
	w.run(chaos.Binary, "backup", archive)
	w.run(chaos.Binary, "schema", "shard", "--mongo-uri", cluster.User("copy", "clusterManager"))
	target := []string{"--mongo-uri", cluster.User("copy")}
	for _, command := range [][]string{{"restore", archive}, {"fsck"}, {"doctor"}} {
		w.run(chaos.Binary, slices.Concat(command, target)...)
	}
	for _, coll := range shardedCollections {
		want, err := cluster.Root.Database("triggerd").Collection(coll).CountDocuments(t.Context(), bson.D{})
		require.NoError(t, err)
		got, err := cluster.Root.Database("copy").Collection(coll).CountDocuments(t.Context(), bson.D{})
		require.NoError(t, err)
		assert.Equal(t, want, got, coll)
	}
}
