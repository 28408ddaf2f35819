//go:build soak

package boardmongo_test

import (
	"context"
	"errors"
	"log"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The URIs that people have, on a server that checks roles.
func TestSoakUsersAndRoles(t *testing.T) {
	const password = "s3cret"
	server := testdb.WithAuth(t)
	uri := func(user, database, query string) string {
		u, err := url.Parse(server.URI)
		require.NoError(t, err)
		if user != "" {
			u.User = url.UserPassword(user, password)
		}
		u.Path = "/" + database
		u.RawQuery += query
		return u.String()
	}
	createUser := func(by, name, definedIn, role, roleOn string) {
		client, err := mongo.Connect(options.Client().ApplyURI(uri(by, "", "")))
		require.NoError(t, err)
		defer func() { _ = client.Disconnect(context.Background()) }()
		require.NoError(t, client.Database(definedIn).RunCommand(t.Context(), bson.D{
			{Key: "createUser", Value: name}, {Key: "pwd", Value: password}, {Key: "roles", Value: bson.A{bson.M{"role": role, "db": roleOn}}},
		}).Err())
	}
	createUser("", "root", "admin", "root", "admin")
	createUser("root", "app", "myapp", "readWrite", "myapp")
	createUser("root", "elsewhere", "users", "readWrite", "triggerd")

	for _, c := range []struct{ uri, flag, database, problem string }{
		{uri: uri("app", "myapp", ""), database: "myapp"},
		{uri: uri("root", "admin", ""), database: "triggerd"},
		{uri: uri("root", "staging", "&authSource=admin"), database: "staging"},
		{uri: uri("elsewhere", "users", ""), problem: "denies access to the database users"},
		{uri: uri("elsewhere", "users", ""), flag: "triggerd", database: "triggerd"},
		{uri: uri("root", "triggerd", ""), problem: "add authSource=admin"},
		{uri: uri("app", "myapp", ""), flag: "other", problem: "denies access to the database other"},
		{uri: uri("", "myapp", ""), problem: "denies access to the database myapp"},
	} {
		store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: c.uri, Database: c.flag})
		if c.problem != "" {
			require.ErrorContains(t, err, c.problem)
			require.NotContains(t, err.Error(), password)
			continue
		}
		require.NoError(t, err, c.uri)
		require.Equal(t, c.database, store.Database().Name(), c.uri)
		require.NoError(t, store.SchemaApply(t.Context()), c.uri)
		require.NoError(t, store.Close(t.Context()))
	}

	connect := func(uri string) *mongo.Database {
		client, err := mongo.Connect(options.Client().ApplyURI(uri))
		require.NoError(t, err)
		t.Cleanup(func() { _ = client.Disconnect(context.Background()) })
		return client.Database("triggerd")
	}
	checkOlderInstallation(t, connect(uri("root", "admin", "")), uri("elsewhere", "users", ""))
	require.NoError(t, connect(uri("root", "admin", "")).RunCommand(t.Context(), documentedRole(t)).Err())
	createUser("root", "sender", "myapp", "triggerdSender", "triggerd")
	checkSenderRole(t, connect(uri("sender", "myapp", "")), uri("elsewhere", "users", ""))
}

// checkOlderInstallation gives db the marker of an earlier release. A URI that names the user's own database then
// opens it, and a program that does not ask for warnings gets one.
func checkOlderInstallation(t *testing.T, db *mongo.Database, uri string) {
	t.Helper()
	_, err := db.Collection("schema").ReplaceOne(t.Context(), bson.M{"_id": "format"}, bson.M{"format": 2})
	require.NoError(t, err)
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: uri})
	require.NoError(t, err)
	require.Equal(t, db.Name(), store.Database().Name())
	require.Contains(t, logged.String(), "stays in the database triggerd")
	require.NoError(t, store.Close(t.Context()))
}

// documentedRole returns the command that creates the role for the event outbox.
func documentedRole(t *testing.T) bson.D {
	t.Helper()
	for _, block := range manual.Read(t, "docs/event-outbox.md").Blocks {
		if call, ok := strings.CutPrefix(block.Text, "db.createRole"); ok {
			command := (&shell{rest: call}).call()[0].(bson.D)
			require.Equal(t, "role", command[0].Key)
			command[0].Key = "createRole"
			return command
		}
	}
	require.FailNow(t, "the page creates no role")
	return nil
}

// checkSenderRole checks that the sender can only insert into the outboxes, and that a user with readWrite sends and rejects them.
func checkSenderRole(t *testing.T, sender *mongo.Database, readWriteURI string) {
	t.Helper()
	ctx := t.Context()
	store := openStoreAt(t, readWriteURI, "triggerd", newCommands())
	require.NoError(t, store.Tenants().Save(ctx, &trigger.Tenant{ID: "home", Revision: 1}))
	for _, tenantID := range []string{"home", "ghost"} {
		require.NoError(t, insertEvent(t, sender, boardmongo.OutboxEvent{TenantID: tenantID, Kind: "order.paid"}))
	}
	outbox := sender.Collection("event_outbox")
	_, insertErr := sender.Collection("board_events").InsertOne(ctx, bson.M{})
	_, updateErr := outbox.UpdateMany(ctx, bson.M{}, bson.M{"$set": bson.M{"kind": "a.b"}})
	_, deleteErr := outbox.DeleteMany(ctx, bson.M{})
	for _, err := range []error{insertErr, updateErr, deleteErr, outbox.FindOne(ctx, bson.M{}).Err(), outbox.Drop(ctx)} {
		require.ErrorContains(t, err, "not authorized")
	}

	session, err := sender.Client().StartSession()
	require.NoError(t, err)
	defer session.EndSession(ctx)
	_, err = session.WithTransaction(ctx, func(ctx context.Context) (any, error) {
		return nil, errors.Join(
			boardmongo.InsertBoardChange(ctx, sender, "ghost", tracker.BoardChange{Board: "work", Version: 1}),
			boardmongo.InsertCardChange(ctx, sender, "ghost", tracker.CardChange{Key: "a", Version: 1}),
		)
	})
	require.NoError(t, err)

	start(t, engineOn(t, store).EventOutbox)
	wait.Until(t, "the outbox is read", func() bool { return len(waitingIn(t, store)) == 0 })
	events, err := store.EventList(ctx, "home", 0, 10)
	require.NoError(t, err)
	require.Len(t, events, 1)
	rejected, err := store.OutboxRejected(ctx, nil)
	require.NoError(t, err)
	require.Len(t, rejected, 1)
}
