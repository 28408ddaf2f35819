//go:build soak

package compat_test

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestRecordStores writes the baselines of TestCompat_StoredData for a new release. The release continues the stores of
// the release before. It needs a quiet machine, because a timer that must stay open is due after nine seconds.
func TestRecordStores(t *testing.T) {
	for _, store := range []string{"file", "mongo"} {
		t.Run(store, func(t *testing.T) {
			to := recording{chaos.PreviousRelease, ".", store}
			secrets := to.baseline(to.name(".json"))
			if _, err := os.Stat(secrets); err == nil {
				t.Skipf("%s exists, and a baseline never changes", secrets)
			}
			binary := chaos.BuildRelease(t, chaos.PreviousRelease)
			in, f := restoreFixture(t, supportedReleases[len(supportedReleases)-2], store)
			in.readUnreadEvent(binary)

			var card struct{ ID string }
			created := in.run(binary, "cards", "create", "Unread", "--tenant", tenant, "--board", "work", "--label", "done,unread", "-o", "json")
			require.NoError(t, json.Unmarshal([]byte(created), &card))
			f.UnreadCard = card.ID
			in.saveStore(to)
			writeGzip(t, to.baseline(to.name(".dump.json.gz")), inspect(in, dump))
			if store == "file" {
				in.run(binary, "backup", to.baseline("backup.gz"))
				require.NoError(t, os.WriteFile(to.baseline("export.yaml"), []byte(in.run(binary, "export", "--tenant", tenant)), 0o644))
			}
			require.NoError(t, os.WriteFile(secrets, indented(t, f), 0o644))
		})
	}
}

// restoreFixture returns a release's store as if it was recorded now.
func restoreFixture(t *testing.T, r release, store string) (in *installation, f fixture) {
	t.Helper()
	text, err := os.ReadFile(r.baseline(store + ".json"))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &f))
	shift := time.Since(f.RecordedAt).Truncate(time.Second)
	f.RecordedAt = f.RecordedAt.Add(shift)
	in = &installation{t: t, SealKey: f.SealKey, Token: f.ViewerToken}
	in.extraEnv = []string{"TRIGGERD_RETRY_CAP=15s"} // the retries must be due when the data is a minute old
	if store == "mongo" {
		in.mongo = restoreMongo(t, r.gunzip(t, "mongo.db.json.gz"), shift)
	} else {
		in.file = restoreFile(t, r.gunzip(t, "file.db.gz"), shift)
	}
	return in, f
}

// readUnreadEvent serves the store until the unread event has fired its launch and its action. The outbox's event keeps waiting.
func (in *installation) readUnreadEvent(binary string) {
	t := in.t
	if in.mongo != nil {
		outbox := in.mongo.Database().Collection("event_outbox")
		waiting, err := outbox.FindOneAndDelete(t.Context(), bson.M{"_id": "waiting"}).Raw()
		require.NoError(t, err)
		defer func() {
			_, err := outbox.InsertOne(t.Context(), waiting)
			require.NoError(t, err)
		}()
	}
	launched := inspect(in, serveBots)
	in.serve(binary, "old")
	wait.Receive(t, "the unread event's launch", launched)
	wait.Until(t, "the unread event's action", func() bool { return len(in.cardIDs("label=seen")) == len(in.cardIDs("label=unread")) })
	in.replica.Stop(t)
}

// serveBots listens at the stored address of the bots. Only the bot good accepts a launch, which the channel signals.
func serveBots(t *testing.T, store trigger.Store) <-chan struct{} {
	t.Helper()
	bot, err := store.Bots().Get(t.Context(), tenant, "good")
	require.NoError(t, err)
	address, err := url.Parse(bot.URL)
	require.NoError(t, err)
	launched := make(chan struct{}, 1)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != address.Path {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		launched <- struct{}{}
	}))
	require.NoError(t, server.Listener.Close())
	server.Listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp", address.Host)
	require.NoError(t, err)
	server.Start()
	t.Cleanup(server.Close)
	return launched
}
