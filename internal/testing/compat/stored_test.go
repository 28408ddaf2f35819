package compat_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// fixture has what the clients of a recorded store knew.
type fixture struct {
	RecordedAt   time.Time `json:"recorded_at"`
	PublicURL    string    `json:"public_url"`
	SealKey      string    `json:"seal_key"`
	BotSecret    string    `json:"bot_secret"`
	ViewerToken  string    `json:"viewer_token"`
	RevokedToken string    `json:"revoked_token"`
	// Invitation has not been accepted yet. Releases before 0.4.0 have none.
	Invitation string `json:"invitation"`
	// UnreadCard has an event in the log that no tail has read.
	UnreadCard string `json:"unread_card"`
	// Pending has the bodies of launches that wait for a retry, by idempotency key.
	Pending map[string]string `json:"pending"`
	// Cards has the ids of cards, and Keys the idempotency keys of launches, by the name of their case.
	// 0.2.0 has neither.
	Cards map[string]string `json:"cards"`
	Keys  map[string]string `json:"keys"`
}

// What the release stored opens whole, and what it owed is launched under the same keys.
func TestCompat_StoredData(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(*testing.T, release, time.Duration) trigger.Store{"file": openFile, "mongo": openMongo} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eachRelease(t, func(t *testing.T, r release) {
				text, err := os.ReadFile(r.baseline(name + ".json"))
				require.NoError(t, err)
				var f fixture
				require.NoError(t, json.Unmarshal(text, &f))
				// All stored times are moved, so that the data is a minute old: nothing has expired, and retries are due.
				shift := time.Since(f.RecordedAt).Truncate(time.Second) - time.Minute
				store := open(t, r, shift)

				var was, is any
				require.NoError(t, json.Unmarshal(r.gunzip(t, name+".dump.json.gz"), &was))
				require.NoError(t, json.Unmarshal(dump(t, store), &is))
				require.Empty(t, lost("", was, is, shift))

				report, err := (&ops.Fsck{Store: store, IsSealed: seal.IsSealed}).Check(t.Context())
				require.NoError(t, err)
				require.Empty(t, report.Findings)

				sealer, err := seal.Load(f.SealKey, "")
				require.NoError(t, err)
				handler := api.New(api.Params{Store: store, Sealer: sealer})
				f.checkTokens(t, handler)
				u := f.start(t, store, sealer)
				u.checkOwed(t)
				if r != release020 {
					u.checkUnfinished(t)
				}
				if r.since(release040) {
					u.checkInvitation(t, handler)
					u.checkRound(t)
				}
				if r.since(release040) && name == "mongo" {
					u.awaitCard(t, f.Cards["outbox"], "the event in the outbox", func(c *tracker.Card) bool { return c.HasLabel("paid") })
				}
				if r.since(release050) {
					u.checkRecord(t, handler)
					u.checkBudget(t)
					u.checkUnattended(t)
					u.checkThreads(t)
					u.checkRetention(t)
				}
			})
		})
	}
}

// lost returns what the old JSON value has and the new one lacks.
func lost(at string, was, is any, shift time.Duration) (out []string) {
	switch was := was.(type) {
	case map[string]any:
		fields, _ := is.(map[string]any)
		for name, v := range was {
			if name == "restricted" && fields["by_member"] == true { // each members' trigger is restricted
				continue
			}
			out = append(out, lost(at+"."+name, v, fields[name], shift)...)
		}
		return out
	case []any:
		items, _ := is.([]any)
		if len(items) != len(was) {
			return []string{fmt.Sprintf("%s had %d items, and has %d", at, len(was), len(items))}
		}
		for i := range was {
			out = append(out, lost(fmt.Sprintf("%s[%d]", at, i), was[i], items[i], shift)...)
		}
		return out
	case string:
		if then, err := time.Parse(time.RFC3339Nano, was); err == nil && then.Add(shift).Format(time.RFC3339Nano) == is {
			return nil
		}
	}
	if was != is {
		out = append(out, fmt.Sprintf("%s was %v, and is %v", at, was, is))
	}
	return out
}

func (f *fixture) checkTokens(t *testing.T, handler http.Handler) {
	t.Helper()
	for token, want := range map[string]int{f.ViewerToken: http.StatusOK, f.RevokedToken: http.StatusUnauthorized} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/tenants/acme/cards/work-1", nil)
		r.Header.Set("Authorization", "Bearer "+token)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		require.Equal(t, want, w.Code, w.Body.String())
	}
}

// checkInvitation checks that the release's invitation works once.
func (f *fixture) checkInvitation(t *testing.T, handler http.Handler) {
	t.Helper()
	for _, want := range []int{http.StatusOK, http.StatusUnauthorized} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/invitation/accept", nil)
		r.Header.Set("Authorization", "Bearer "+f.Invitation)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		require.Equal(t, want, w.Code, w.Body.String())
	}
}

// microsecondFields are the times of a bot's rate, which are stored as numbers.
var microsecondFields = []string{"last_at", "refilled_at", "idle_until", "probe_at", "rest_until", "forget_at", "resumed_at"}

// shifted returns a BSON value with all its times moved.
func shifted(v any, by time.Duration) any {
	switch v := v.(type) {
	case bson.D:
		for i := range v {
			v[i].Value = shifted(v[i].Value, by)
			if at, ok := v[i].Value.(int64); ok && at > 0 && slices.Contains(microsecondFields, v[i].Key) {
				v[i].Value = at + by.Microseconds()
			}
		}
	case bson.A:
		for i := range v {
			v[i] = shifted(v[i], by)
		}
	case bson.DateTime:
		if v > 0 {
			return bson.NewDateTimeFromTime(v.Time().Add(by))
		}
	}
	return v
}

func openFile(t *testing.T, r release, shift time.Duration) trigger.Store {
	t.Helper()
	store, err := boardmem.Open(restoreFile(t, r.gunzip(t, "file.db.gz"), shift))
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, store.Close()) })
	return store
}

// restoreFile writes an embedded store's file, with all its times moved.
func restoreFile(t *testing.T, recorded []byte, shift time.Duration) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "triggerd.db")
	require.NoError(t, os.WriteFile(path, recorded, 0o600))
	rewriteDocuments(t, path, func(doc bson.D) bson.D { return shifted(doc, shift).(bson.D) })
	return path
}

// rewriteDocuments changes each document of an embedded store's file.
func rewriteDocuments(t *testing.T, path string, change func(bson.D) bson.D) {
	t.Helper()
	db, err := bbolt.Open(path, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, db.Update(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			if string(name) == "schema" { // it has the format number, and no documents
				return nil
			}
			docs := make(map[string]bson.D)
			require.NoError(t, bucket.ForEach(func(key, raw []byte) error {
				var doc bson.D
				err := bson.Unmarshal(raw, &doc)
				docs[string(key)] = doc
				return err
			}))
			for key, doc := range docs {
				raw, err := bson.Marshal(change(doc))
				require.NoError(t, err)
				require.NoError(t, bucket.Put([]byte(key), raw))
			}
			return nil
		})
	}))
	require.NoError(t, db.Close())
}

func openMongo(t *testing.T, r release, shift time.Duration) trigger.Store {
	t.Helper()
	return restoreMongo(t, r.gunzip(t, "mongo.db.json.gz"), shift)
}

// restoreMongo fills a database from Extended JSON, with all its times moved.
func restoreMongo(t *testing.T, recorded []byte, shift time.Duration) *boardmongo.Store {
	t.Helper()
	var collections map[string][]bson.D
	require.NoError(t, bson.UnmarshalExtJSON(recorded, true, &collections))
	store := testdb.Store(t)
	for name, docs := range collections {
		for _, doc := range docs {
			shifted(doc, shift)
		}
		collection := store.Database().Collection(name)
		_, err := collection.DeleteMany(t.Context(), bson.D{}) // the new store has written its format
		require.NoError(t, err, name)
		_, err = collection.InsertMany(t.Context(), docs)
		require.NoError(t, err, name)
	}
	return store
}
