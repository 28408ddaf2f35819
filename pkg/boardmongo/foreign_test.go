package boardmongo_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func insertCommand(coll string, doc bson.M) bson.D {
	return bson.D{{Key: "insert", Value: coll}, {Key: "documents", Value: bson.A{doc}}}
}

func indexCommand(coll, name string) bson.D {
	return bson.D{{Key: "createIndexes", Value: coll}, {Key: "indexes", Value: bson.A{bson.M{"name": name, "key": bson.M{"number": 1}}}}}
}

func TestSchemaApply_RejectsTheDatabaseOfAnotherProgram(t *testing.T) {
	t.Parallel()
	theirCard := insertCommand("cards", bson.M{"board": "b", "number": 1})
	for name, c := range map[string]struct {
		before  []bson.D
		foreign string
	}{
		"a card":           {[]bson.D{theirCard}, "cards"},
		"a tenant's board": {[]bson.D{insertCommand("boards", bson.M{"_id": "b/1", "tenant_id": "acme"})}, "boards"},
		"a tenant":         {[]bson.D{insertCommand("tenants", bson.M{"_id": "acme"})}, "tenants"},
		"an index":         {[]bson.D{indexCommand("cards", "number_1")}, "cards"},
		"a validator":      {[]bson.D{{{Key: "create", Value: "boards"}, {Key: "validator", Value: bson.M{"name": bson.M{"$type": "string"}}}}}, "boards"},
		"a view":           {[]bson.D{{{Key: "create", Value: "tenants"}, {Key: "viewOn", Value: "customers"}}}, "tenants"},

		"other collections":    {before: []bson.D{insertCommand("orders", bson.M{}), insertCommand("card_outbox", bson.M{"key": 1})}},
		"a plain empty one":    {before: []bson.D{{{Key: "create", Value: "cards"}}}},
		"its own index":        {before: []bson.D{indexCommand("cards", "tenant_number")}},
		"its own documents":    {before: []bson.D{insertCommand("cards", bson.M{"_id": "acme/c1", "tenant_id": "acme"}), insertCommand("tenants", bson.M{"_id": "/acme"})}},
		"marked by a release":  {before: []bson.D{theirCard, insertCommand("schema", bson.M{"_id": "format", "format": 2})}},
		"indexed by a release": {before: []bson.D{theirCard, indexCommand("board_events", "tenant_eid")}},
		"format 1":             {before: []bson.D{insertCommand("tenants", bson.M{"_id": "acme"}), insertCommand("schema", bson.M{"_id": "indexes"})}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			store, ctx := bare(t, testdb.Name(t), nil), t.Context()
			db := store.Database()
			for _, command := range c.before {
				require.NoError(t, db.RunCommand(ctx, command).Err())
			}
			if c.foreign == "" {
				require.NoError(t, store.SchemaApplyTest(ctx, boardmongo.TestSchema{}, silent))
				return
			}
			before, err := db.ListCollectionNames(ctx, bson.M{})
			require.NoError(t, err)
			err = store.SchemaApply(ctx)
			require.ErrorContains(t, err, "the collection "+c.foreign+" of the database "+db.Name()+" belongs to another program")
			require.ErrorContains(t, err, "--database")
			nothing := func(func(string, []byte) error) error { return nil }
			err = boardmongo.Load(ctx, boardmongo.Params{URI: testdb.URI(t), Database: db.Name()}, nothing, func(context.Context, trigger.Store) error { return nil })
			require.ErrorContains(t, err, "the collection "+c.foreign)
			after, err := db.ListCollectionNames(ctx, bson.M{})
			require.NoError(t, err)
			require.ElementsMatch(t, before, after)
		})
	}
}

func TestSchemaApply_AReplicaThatStartsMeanwhileIsNoOtherProgram(t *testing.T) {
	t.Parallel()
	database := testdb.Name(t)
	other := bare(t, database, nil).Database()
	var started atomic.Bool
	store := bare(t, database, &event.CommandMonitor{Started: func(_ context.Context, e *event.CommandStartedEvent) {
		if e.CommandName == "listCollections" && !started.Swap(true) {
			assert.NoError(t, other.RunCommand(t.Context(), insertCommand("schema", bson.M{"_id": "format", "format": 2})).Err())
			assert.NoError(t, other.RunCommand(t.Context(), indexCommand("cards", "of_a_later_version")).Err())
		}
	}})
	require.NoError(t, store.SchemaApplyTest(t.Context(), boardmongo.TestSchema{}, silent))
	require.True(t, started.Load())
}

func TestDiagnose_NamesTheCollectionOfAnotherProgram(t *testing.T) {
	t.Parallel()
	store := bare(t, testdb.Name(t), nil)
	insertAll(t, store, "cards", []any{bson.M{"number": 1}})
	diagnosis, err := store.Diagnose(t.Context())
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(diagnosis.Problems), "true The collection cards belongs to another program.")
	require.NotContains(t, fmt.Sprint(diagnosis.Problems), "schema apply")
}
