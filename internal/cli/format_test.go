package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

func TestCommandsCheckTheFormat(t *testing.T) {
	t.Parallel()
	name := testdb.Name(t)
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: name})
	require.NoError(t, err)
	defer storage.CloseStore(store)
	db := store.Database()
	on := func(args ...string) result {
		return command(t, append(args, "--mongo-uri", testdb.URI(t), "--database", name)...)
	}
	_, err = db.Collection("schema").InsertOne(t.Context(), bson.M{"_id": "indexes", "version": 6})
	require.NoError(t, err)
	for _, args := range [][]string{{"serve", "--listen", "127.0.0.1:0"}, {"schema", "apply"}, {"tenants", "create", "acme"}, {"pause", "--tenant", "acme"}, {"doctor"}, {"fsck"}} {
		r := on(args...)
		require.Equal(t, exit.Failed, r.code, "%v: %s", args, r.err)
		require.Contains(t, r.err, "the data has format 1", args)
	}
	collections, err := db.ListCollectionNames(t.Context(), bson.D{})
	require.NoError(t, err)
	require.Equal(t, []string{"schema"}, collections, "a command wrote to the database")

	_, err = db.Collection("tenants").InsertOne(t.Context(), bson.M{"_id": "/acme", "id": "acme", "name": "Acme", "revision": 1})
	require.NoError(t, err)
	r := on("tenants", "ls")
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.out, "Acme")
	require.Regexp(t, `^WRN database: .* also has data of format 1`, r.err)
}
