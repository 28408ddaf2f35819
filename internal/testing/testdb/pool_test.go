package testdb

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
)

func TestStore_ReusesOnlyAnEmptiedDatabaseWithItsSchema(t *testing.T) {
	Store(t) // while a test holds a database, no other process gets this one's spares
	use := func(name string, do func(t *testing.T, cards *mongo.Collection)) (database string) {
		t.Run(name, func(t *testing.T) {
			db := Store(t).Database()
			database = db.Name()
			do(t, db.Collection("cards"))
		})
		return database
	}
	insert := func(t *testing.T, cards *mongo.Collection) {
		t.Helper()
		_, err := cards.InsertOne(t.Context(), bson.D{{Key: "_id", Value: "only once"}})
		require.NoError(t, err)
	}
	dropIndex := func(t *testing.T, cards *mongo.Collection) {
		t.Helper()
		require.NoError(t, cards.Indexes().DropOne(t.Context(), "pending_at"))
	}
	first := use("insert", insert)
	require.Equal(t, first, use("insert again", insert))
	require.Equal(t, first, use("drop an index", dropIndex))
	require.NotEqual(t, first, use("after that", insert))
}
