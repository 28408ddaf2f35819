package boardmongo_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var outboxNames = []string{"event_outbox", "card_outbox", "board_outbox"}

func insertIntoOutboxes(t *testing.T, store *boardmongo.Store, docs ...bson.M) {
	t.Helper()
	for _, name := range outboxNames {
		_, err := store.Database().Collection(name).InsertMany(t.Context(), docs)
		require.NoError(t, err)
	}
}

func TestE9_ARestoreKeepsTheDocumentsOfTheOutboxes(t *testing.T) {
	t.Parallel()
	source := testdb.Store(t)
	insertIntoOutboxes(t, source, bson.M{"_id": 1, "note": "before its correction"}, bson.M{"_id": "applied", "note": "only in the archive"})
	data := backupOf(t, source)

	target := testdb.Store(t)
	p := paramsOf(t, target)
	insertIntoOutboxes(t, target, bson.M{"_id": 1, "note": "corrected"}, bson.M{"note": "before the restore"})
	errKilled := errors.New("killed")
	err := boardmongo.Load(t.Context(), p, restoreOf(data).Documents, func(context.Context, trigger.Store) error {
		insertIntoOutboxes(t, target, bson.M{"note": "during the restore"})
		return errKilled
	})
	require.ErrorIs(t, err, errKilled)
	r := restoreOf(data)
	require.NoError(t, boardmongo.Load(t.Context(), p, r.Documents, r.Finish))

	for _, name := range outboxNames {
		cursor, err := target.Database().Collection(name).Find(t.Context(), bson.M{})
		require.NoError(t, err)
		var docs []struct{ Note string }
		require.NoError(t, cursor.All(t.Context(), &docs))
		want := []struct{ Note string }{{"corrected"}, {"only in the archive"}, {"before the restore"}, {"during the restore"}}
		assert.ElementsMatch(t, want, docs, name)
	}
}

func TestTheChecksOfADatabaseIgnoreWhatTheOutboxesHold(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	// Each has a lower tenant_id than those before it, so each comes first in the indexes once.
	for i, id := range []any{bson.NewObjectID(), 7, 1.5, bson.Binary{Subtype: 4, Data: make([]byte, 16)}, bson.M{"order": 7}, nil} {
		insertIntoOutboxes(t, store, bson.M{"_id": id, "tenant_id": -i, "key": bson.M{}, "version": "two"})
		indexes, err := store.SchemaCheck(t.Context())
		require.NoError(t, err, id)
		for _, index := range indexes {
			assert.Equal(t, boardmongo.SchemaReady, index.Status, index.Index)
		}
	}
	diagnosis, err := store.Diagnose(t.Context())
	require.NoError(t, err)
	for _, problem := range diagnosis.Problems {
		assert.False(t, problem.Severe, problem.What)
	}
}
