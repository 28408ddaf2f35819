package boardmongo_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/readpref"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// borrowing opens a store on a client whose settings would break the store's guarantees and encoding.
func borrowing(t *testing.T, monitor *event.CommandMonitor) (*boardmongo.Store, *mongo.Client) {
	t.Helper()
	database := testdb.Store(t).Database().Name()
	client, err := mongo.Connect(options.Client().ApplyURI(testdb.URI(t)).SetMonitor(monitor).
		SetWriteConcern(writeconcern.W1()).SetReadConcern(readconcern.Local()).SetReadPreference(readpref.Nearest()).
		SetBSONOptions(&options.BSONOptions{OmitEmpty: true, DefaultDocumentM: true, UseLocalTimeZone: true}))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Disconnect(context.Background())) })
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{Client: client, Database: database, Timeout: wait.Deadline})
	require.NoError(t, err)
	return store, client
}

func TestT7_ACallersClientReadsWhatItWrote(t *testing.T) {
	t.Parallel()
	sent := map[string]bson.Raw{}
	var written bson.Raw
	store, _ := borrowing(t, &event.CommandMonitor{
		Started: func(_ context.Context, e *event.CommandStartedEvent) { sent[e.CommandName] = e.Command },
		Succeeded: func(_ context.Context, e *event.CommandSucceededEvent) {
			if e.CommandName == "insert" {
				written = e.Reply
			}
		},
	})
	tenant := &trigger.Tenant{ID: "acme", Revision: 1, LaunchesPerDay: 5}
	require.NoError(t, store.Tenants().Save(t.Context(), tenant))
	got, err := store.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err)
	require.Equal(t, tenant, got)
	require.Contains(t, sent["insert"].String(), "launches_per_day")
	require.Equal(t, "majority", sent["insert"].Lookup("writeConcern", "w").StringValue())
	require.Equal(t, "majority", sent["find"].Lookup("readConcern", "level").StringValue())
	require.Equal(t, written.Lookup("operationTime"), sent["find"].Lookup("readConcern", "afterClusterTime"))
}

func TestACallersClientStaysTheCallers(t *testing.T) {
	t.Parallel()
	store, client := borrowing(t, nil)
	require.NoError(t, client.UseSession(t.Context(), func(ctx context.Context) error {
		session := mongo.SessionFromContext(ctx)
		require.NoError(t, session.StartTransaction())
		require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}))
		return session.AbortTransaction(ctx)
	}))
	_, err := store.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err, "an acknowledged write is not part of the caller's transaction")

	require.NoError(t, store.Close(t.Context()))
	_, err = boardmongo.Connect(t.Context(), boardmongo.Params{Client: client, Database: "not a name"})
	require.Error(t, err)
	_, err = boardmongo.Connect(t.Context(), boardmongo.Params{Client: client, URI: testdb.URI(t)})
	require.ErrorContains(t, err, "URI and Monitor must be empty")
	require.NoError(t, client.Ping(t.Context(), nil))
}
