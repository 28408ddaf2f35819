package testdb

import (
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// Cluster is a sharded cluster with authentication and one mongos, for one test.
type Cluster struct {
	Shards []*ReplicaSet
	// Root is connected to the router as root.
	Root *mongo.Client

	tb     testing.TB
	router *Server
}

// StartCluster starts a shard for each number of members. It ends with the test.
func StartCluster(tb testing.TB, members ...int) *Cluster {
	tb.Helper()
	tier.Needs(tb, "MongoDB")
	key := KeyFile(tb)
	config := StartReplicaSet(tb, ReplicaSetParams{Name: "configs", Members: 1, KeyFile: key, Args: []string{"--configsvr"}})
	mongod, err := Mongod(tb.Context())
	require.NoError(tb, err)
	router, err := newServer(tb.Context(), "", nil)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = router.Close() })
	router.args = []string{
		"sh", "-c", tied, filepath.Join(filepath.Dir(mongod), "mongos"), "--bind_ip", "127.0.0.1", "--port", router.port, "--nounixsocket",
		"--keyFile", key, "--configdb", config.Name + "/" + config.Hosts(), "--setParameter", "diagnosticDataCollectionEnabled=false",
	}
	router.ready = func(ctx context.Context) error {
		return poll(ctx, func() error { return router.command(ctx, config.root, bson.D{{Key: "ping", Value: 1}}, nil) })
	}
	require.NoError(tb, router.Start(tb.Context()))
	c := &Cluster{Root: config.Connect(router), tb: tb, router: router}
	for i, n := range members {
		// By default a shard keeps the documents of a moved chunk for 15 minutes, so queries meet these orphans.
		shard := StartReplicaSet(tb, ReplicaSetParams{Name: fmt.Sprint("shard", i), Members: n, KeyFile: key, Args: []string{
			"--shardsvr", "--setParameter", "migrationLockAcquisitionMaxWaitMS=30000", // half a second is too short on a busy machine
		}})
		c.Run(bson.D{{Key: "addShard", Value: shard.Name + "/" + shard.Hosts()}, {Key: "name", Value: shard.Name}})
		c.Shards = append(c.Shards, shard)
	}
	return c
}

// Connect returns a client of one server, with the credentials of the set's root. It ends with the test.
func (rs *ReplicaSet) Connect(server *Server) *mongo.Client {
	rs.tb.Helper()
	client, err := mongo.Connect(options.Client().ApplyURI(server.URI).SetAuth(*rs.root))
	require.NoError(rs.tb, err)
	rs.tb.Cleanup(func() { _ = client.Disconnect(context.Background()) })
	return client
}

// Run runs an admin command on the router as root.
func (c *Cluster) Run(command bson.D) {
	c.tb.Helper()
	require.NoError(c.tb, c.Root.Database("admin").RunCommand(c.tb.Context(), command).Err(), command[0].Key)
}

// User creates a user with readWrite on a database and further roles on admin, and returns its URI.
func (c *Cluster) User(database string, adminRoles ...string) string {
	c.tb.Helper()
	name, password := rand.Text(), rand.Text()
	roles := bson.A{bson.M{"role": "readWrite", "db": database}}
	for _, role := range adminRoles {
		roles = append(roles, role)
	}
	c.Run(bson.D{{Key: "createUser", Value: name}, {Key: "pwd", Value: password}, {Key: "roles", Value: roles}})
	return fmt.Sprintf("mongodb://%s:%s@%s/%s?authSource=admin", name, password, c.router.Host(), database)
}

// MoveTenant migrates a tenant's documents of a collection to a shard, in a chunk of their own.
func (c *Cluster) MoveTenant(database, coll, tenantID string, to *ReplicaSet) {
	c.tb.Helper()
	cursor, err := c.Root.Database(database).Collection(coll).Aggregate(c.tb.Context(), bson.A{
		bson.M{"$limit": 1}, bson.M{"$project": bson.M{"hash": bson.M{"$toHashedIndexKey": tenantID}}},
	})
	require.NoError(c.tb, err)
	var found []struct{ Hash int64 }
	require.NoError(c.tb, cursor.All(c.tb.Context(), &found))
	require.Len(c.tb, found, 1, "%s is empty", coll)
	c.Run(bson.D{
		{Key: "moveRange", Value: database + "." + coll},
		{Key: "min", Value: bson.M{"tenant_id": found[0].Hash}},
		{Key: "max", Value: bson.M{"tenant_id": found[0].Hash + 1}},
		{Key: "toShard", Value: to.Name},
	})
}
