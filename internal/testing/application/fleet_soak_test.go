//go:build soak

package application

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/seal"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	code := m.Run()
	remove()
	os.Exit(code)
}

// fleet is processes of triggerd on MongoDB, and an application that uses the outbox.
type fleet struct {
	*site
	app             *app
	appURL, sealKey string
	uri             string
	database        *mongo.Database
	started         int
}

func newFleet(t *testing.T) *fleet {
	t.Helper()
	return newFleetOn(t, testdb.URI(t), testdb.Store(t))
}

// newFleetOn returns a fleet on the database of a store, which is at the URI.
func newFleetOn(t *testing.T, uri string, store *boardmongo.Store) *fleet {
	t.Helper()
	f := &fleet{site: newSite(t, store), app: newApp(), sealKey: seal.NewKey(), uri: uri, database: store.Database()}
	bot := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err != nil || f.app.receive(string(body)) != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	t.Cleanup(bot.Close)
	f.appURL = bot.URL
	return f
}

func (f *fleet) env() []string {
	return []string{"TRIGGERD_MONGO_URI=" + f.uri, "TRIGGERD_DATABASE=" + f.database.Name(), "TRIGGERD_SEAL_KEY=" + f.sealKey}
}

// start starts a replica, which gets the later requests. Its leases are short, because a killed replica's work waits for them.
func (f *fleet) start(binary string) *chaos.Replica {
	f.t.Helper()
	f.started++
	replica := chaos.ServeBinary(f.t, binary, f.env(), fmt.Sprint("replica-", f.started), "--lease", "10s", "--attempt-deadline", "6s", "--http-timeout", "3s")
	f.url = "http://" + replica.Addr
	return replica
}

func (f *fleet) run(command string) string {
	f.t.Helper()
	out, errOut, code := chaos.Run(f.t, f.env(), strings.Fields(command)...)
	require.Zero(f.t, code, "%s: %s%s", command, out, errOut)
	return out
}

func (f *fleet) insert(c change) {
	f.t.Helper()
	var document bson.M
	require.NoError(f.t, bson.UnmarshalExtJSON([]byte(asJSON(f.t, c)), false, &document))
	document["tenant_id"] = tenant
	_, err := f.database.Collection("card_outbox").InsertOne(f.t.Context(), document)
	require.NoError(f.t, err)
}

func (f *fleet) inOutbox(filter bson.M) int64 {
	f.t.Helper()
	n, err := f.database.Collection("card_outbox").CountDocuments(f.t.Context(), filter)
	require.NoError(f.t, err)
	return n
}

func (f *fleet) awaitRest() {
	f.t.Helper()
	wait.Until(f.t, "the outbox is empty", func() bool { return f.inOutbox(bson.M{}) == 0 })
	wait.Until(f.t, "the replicas are at rest", f.atRest)
}
