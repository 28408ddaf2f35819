package cli

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
)

func TestStatusAndRestoreNameTheDocumentsOfTheOutbox(t *testing.T) {
	t.Parallel()
	db := testdb.Store(t).Database()
	_, err := db.Collection("event_outbox").InsertOne(t.Context(), bson.M{"_id": 7, "_rejected": "", "_cause": "tenant_id: there is no tenant ghost"})
	require.NoError(t, err)
	onMongo := func(args ...string) result {
		return command(t, slices.Concat(args, []string{"--mongo-uri", testdb.URI(t), "--database", db.Name()})...)
	}
	require.Contains(t, onMongo("status").out, "✗ 1 document in event_outbox rejected, such as _id 7: tenant_id: there is no tenant ghost\n    In MongoDB, fix each")

	archive := filepath.Join(t.TempDir(), "backup.gz")
	require.Zero(t, onMongo("backup", archive).code)
	r := command(t, "restore", archive, "--data", filepath.Join(t.TempDir(), "triggerd.db"))
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.err, "only MongoDB sends the documents of event_outbox, and the archive has 1")
}
