package boardmongo_test

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// The newer version changes a unique index, which gets a new name, and adds one.
// The version after it retires the old name.
var (
	indexBefore = boardmongo.TestIndex{Coll: "things", Name: "a_b", Keys: bson.D{{Key: "a", Value: 1}, {Key: "b", Value: 1}}, Unique: true}
	indexAfter  = boardmongo.TestIndex{Coll: "things", Name: "a", Keys: bson.D{{Key: "a", Value: 1}}, Unique: true}
	indexAdded  = boardmongo.TestIndex{Coll: "others", Name: "c", Keys: bson.D{{Key: "c", Value: 1}}}

	schemaOld   = boardmongo.TestSchema{Indexes: []boardmongo.TestIndex{indexBefore}}
	schemaNew   = boardmongo.TestSchema{Indexes: []boardmongo.TestIndex{indexAfter, indexAdded}}
	schemaLater = boardmongo.TestSchema{Indexes: schemaNew.Indexes, Retired: []boardmongo.TestIndex{indexBefore}}
)

// bare opens a store on a new database without indexes.
func bare(t *testing.T, database string, mon *event.CommandMonitor) *boardmongo.Store {
	t.Helper()
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: testdb.URI(t), Database: database, Monitor: mon})
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
		defer cancel()
		require.NoError(t, store.Close(ctx))
	})
	return store
}

func silent(string) {}

// notReady returns the indexes that queries can't use, with their status.
func notReady(t *testing.T, store *boardmongo.Store, sc boardmongo.TestSchema) map[string]boardmongo.SchemaStatus {
	t.Helper()
	list, err := store.SchemaCheckTest(t.Context(), sc)
	require.NoError(t, err)
	out := make(map[string]boardmongo.SchemaStatus)
	for _, ix := range list {
		if ix.Status != boardmongo.SchemaReady {
			out[ix.Collection+"."+ix.Index] = ix.Status
		}
	}
	return out
}

// A changed index exists beside the old one until a later version drops that. So unique fields
// stay unique, and each version has the indexes that its queries name, also after a rollback.
func TestSchemaIndexChanges(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := bare(t, testdb.Name(t), nil)
	require.Equal(t, map[string]boardmongo.SchemaStatus{"things.a_b": boardmongo.SchemaMissing}, notReady(t, store, schemaOld))
	require.NoError(t, store.SchemaApplyTest(ctx, schemaOld, silent))
	require.Empty(t, notReady(t, store, schemaOld))

	var said []string
	tell := func(text string) { said = append(said, text) }
	require.NoError(t, store.SchemaApplyTest(ctx, schemaNew, tell))
	require.Equal(t, []string{"created the indexes things.a, others.c"}, said)
	require.Empty(t, notReady(t, store, schemaNew))
	require.Empty(t, notReady(t, store, schemaOld), "the version before runs beside")

	said = nil
	require.NoError(t, store.SchemaApplyTest(ctx, schemaLater, tell))
	require.Equal(t, []string{"dropped the index things.a_b, which is no longer used"}, said)
	require.Equal(t, map[string]boardmongo.SchemaStatus{"things.a_b": boardmongo.SchemaMissing}, notReady(t, store, schemaOld))
	require.NoError(t, store.SchemaApplyTest(ctx, schemaOld, silent), "a rollback")
	require.Empty(t, notReady(t, store, schemaOld))
	require.Empty(t, notReady(t, store, schemaNew))

	t.Log("an operator's own index stays")
	_, err := store.Database().Collection("things").Indexes().CreateOne(ctx, mongo.IndexModel{Keys: bson.D{{Key: "mine", Value: 1}}})
	require.NoError(t, err)
	said = nil
	require.NoError(t, store.SchemaApplyTest(ctx, schemaNew, tell))
	require.Empty(t, said)
	names, err := store.Database().Collection("things").Indexes().ListSpecifications(ctx)
	require.NoError(t, err)
	require.Len(t, names, 4)
}

// A server lists an index that is still being built, but queries can't use it. The test
// simulates that: it drops the index right after it was listed.
func TestSchemaIndexThatIsListedButNotReady(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	name := testdb.Name(t)
	other := bare(t, name, nil)
	require.NoError(t, other.SchemaApplyTest(ctx, schemaOld, silent))
	store := bare(t, name, &event.CommandMonitor{Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
		if e.CommandName == "listIndexes" {
			assert.NoError(t, other.Database().Collection("things").Indexes().DropOne(ctx, "a_b"))
		}
	}})
	require.Equal(t, map[string]boardmongo.SchemaStatus{"things.a_b": boardmongo.SchemaNotReady}, notReady(t, store, schemaOld))
	require.NoError(t, other.SchemaApplyTest(ctx, schemaOld, silent))
	require.NoError(t, store.SchemaApplyTest(ctx, schemaOld, silent))
	require.Empty(t, notReady(t, other, schemaOld), "an apply has the server confirm each index")
}

// On a replica set a build waits for a majority, so that a member that is down
// does not hold up a deploy; an apply says what it waits for.
func TestSchemaBuildThatTakesLong(t *testing.T) {
	t.Parallel()
	said := make(chan string, 10)
	var quorums []string
	store := bare(t, testdb.Name(t), &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if e.CommandName == "createIndexes" {
			quorum, _ := e.Command.Lookup("commitQuorum").StringValueOK()
			quorums = append(quorums, quorum)
			assert.Contains(t, <-said, "building indexes, and waits for a majority of its members: things.a_b")
		}
	}})
	store.OfReplicaSet()
	sc := schemaOld
	sc.Patience = time.Millisecond
	require.NoError(t, store.SchemaApplyTest(t.Context(), sc, func(text string) { said <- text }))
	require.Equal(t, []string{"majority"}, quorums)
}

// Replicas of several versions start at the same time.
func TestSchemaApplyConcurrently(t *testing.T) {
	t.Parallel()
	name := testdb.Name(t)
	stores := make([]*boardmongo.Store, 8)
	for i := range stores {
		stores[i] = bare(t, name, nil)
	}
	var wg sync.WaitGroup
	for i, store := range stores {
		wg.Go(func() {
			if i%4 == 3 {
				assert.NoError(t, store.SchemaApplyTest(t.Context(), schemaNew, silent))
				return
			}
			assert.NoError(t, store.SchemaApply(t.Context()))
		})
	}
	wg.Wait()
	list, err := stores[0].SchemaCheck(t.Context())
	require.NoError(t, err)
	require.NotEmpty(t, list)
	for _, ix := range list {
		require.Equal(t, boardmongo.SchemaReady, ix.Status, ix.Index)
	}
}

// If an index can't be created, the error says why and what to do.
func TestSchemaApplyThatIsRefused(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store := bare(t, testdb.Name(t), nil)
	things := store.Database().Collection("things")
	_, err := things.Indexes().CreateOne(ctx, mongo.IndexModel{Keys: bson.D{{Key: "x", Value: 1}}, Options: options.Index().SetName("a_b")})
	require.NoError(t, err)
	require.ErrorContains(t, store.SchemaApplyTest(ctx, schemaOld, silent), "drop the conflicting index, and apply the schema again")
	require.NoError(t, things.Indexes().DropOne(ctx, "a_b"))
	_, err = things.InsertMany(ctx, []any{bson.D{{Key: "a", Value: 1}}, bson.D{{Key: "a", Value: 1}}})
	require.NoError(t, err)
	require.ErrorContains(t, store.SchemaApplyTest(ctx, schemaOld, silent), "create the indexes of things")
}

// testdata/indexes has each index that ever was in use. Replicas of two versions
// run side by side, so a name means one index for ever: never change a line.
func TestSchemaIndexesNeverChange(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/indexes")
	require.NoError(t, err)
	known := make(map[string]string)
	for line := range strings.Lines(string(text)) {
		id, definition, _ := strings.Cut(strings.TrimSpace(line), ": ")
		known[id] = definition
	}
	used, retired := boardmongo.Indexes()
	for _, id := range slices.Sorted(maps.Keys(used)) {
		if known[id] == "" {
			t.Errorf("a new index: add this line to testdata/indexes:\n%s: %s", id, used[id])
			continue
		}
		assert.Equal(t, known[id], used[id], "%s has changed: give it a new name, and retire the old one (schema.go)", id)
		assert.NotContains(t, retired, id, "in use, and retired")
	}
}
