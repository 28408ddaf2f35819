package migrate

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// fixtureFile was written by the released binary of format 1: see record_soak_test.go.
const fixtureFile = "testdata/format1.json.gz"

// The secrets of the fixture.
const (
	sealKey    = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
	botSecret  = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	hookSecret = "a-secret-of-the-test-hook"
)

// fixture is a database of format 1, and what its clients know.
type fixture struct {
	At          time.Time
	Collections map[string]collection
	Admin       string            // a token
	UUIDs       map[string]string // of acme's resources, by "kind/name"
	Cards       map[string]string // ids, by title
	Bodies      map[string]string // of the launches that were attempted, by idempotency key
}

type collection struct{ Indexes, Documents []bson.D }

func readFixture(t *testing.T) *fixture {
	t.Helper()
	packed, err := os.ReadFile(fixtureFile)
	require.NoError(t, err)
	r, err := gzip.NewReader(bytes.NewReader(packed))
	require.NoError(t, err)
	text, err := io.ReadAll(r)
	require.NoError(t, err)
	var f fixture
	require.NoError(t, bson.UnmarshalExtJSON(text, true, &f))
	return &f
}

// age moves all times, so that the fixture was recorded an hour ago. Its retries are then due, and
// nothing has expired.
func (f *fixture) age() *fixture {
	by := bson.DateTime(time.Since(f.At.Add(time.Hour)).Truncate(time.Second).Milliseconds())
	var shift func(v any) any
	shift = func(v any) any {
		switch v := v.(type) {
		case bson.DateTime:
			if v > 0 {
				return v + by
			}
		case bson.D:
			for i := range v {
				v[i].Value = shift(v[i].Value)
			}
		case bson.A:
			for i := range v {
				v[i] = shift(v[i])
			}
		}
		return v
	}
	for _, c := range f.Collections {
		for _, doc := range c.Documents {
			shift(doc)
		}
	}
	return f
}

// database is a loaded fixture.
type database struct {
	*fixture
	params   boardmongo.Params
	db       *mongo.Database
	warnings []string
}

func (f *fixture) load(t *testing.T) *database {
	t.Helper()
	return f.loadInto(t, boardmongo.Params{URI: testdb.URI(t), Database: testdb.Name(t)})
}

func (f *fixture) loadInto(t *testing.T, p boardmongo.Params) *database {
	t.Helper()
	d := &database{fixture: f, params: p}
	d.db = d.connect(t, nil).Database()
	for name, c := range f.Collections {
		if len(c.Indexes) > 0 {
			require.NoError(t, d.db.RunCommand(t.Context(), bson.D{{Key: "createIndexes", Value: name}, {Key: "indexes", Value: c.Indexes}}).Err())
		}
		if len(c.Documents) > 0 {
			_, err := d.db.Collection(name).InsertMany(t.Context(), c.Documents)
			require.NoError(t, err)
		}
	}
	return d
}

func (d *database) connect(t *testing.T, monitor *event.CommandMonitor) *boardmongo.Store {
	t.Helper()
	p := d.params
	p.Monitor = monitor
	store, err := boardmongo.ConnectToMigrate(t.Context(), p)
	require.NoError(t, err)
	t.Cleanup(func() { _ = store.Close(context.Background()) })
	return store
}

func (d *database) run(ctx context.Context, store *boardmongo.Store, p Params) (bool, error) {
	p.Progress = func(string) {}
	p.Warn = func(text string) { d.warnings = append(d.warnings, text) }
	return Run(ctx, store, p)
}

// migrate migrates the database, and opens it as a server does.
func (d *database) migrate(t *testing.T) *boardmongo.Store {
	t.Helper()
	needed, err := d.run(t.Context(), d.connect(t, nil), Params{})
	require.NoError(t, err)
	require.True(t, needed)
	return d.open(t)
}

func (d *database) open(t *testing.T) *boardmongo.Store {
	t.Helper()
	store, err := boardmongo.Connect(t.Context(), d.params)
	require.NoError(t, err)
	t.Cleanup(func() { _ = store.Close(context.Background()) })
	require.Empty(t, store.Warnings())
	return store
}

// dump returns the indexes and documents of all collections.
func dump(t *testing.T, db *mongo.Database) map[string]collection {
	t.Helper()
	names, err := db.ListCollectionNames(t.Context(), bson.D{})
	require.NoError(t, err)
	all := map[string]collection{}
	for _, name := range names {
		var c collection
		cursor, err := db.Collection(name).Indexes().List(t.Context())
		require.NoError(t, err)
		require.NoError(t, cursor.All(t.Context(), &c.Indexes))
		c.Indexes = c.Indexes[1:] // _id_
		require.NoError(t, stream(t.Context(), db.Collection(name), bson.M{}, byKey, func(_ bson.Raw, doc *bson.D) error {
			c.Documents = append(c.Documents, *doc)
			return nil
		}, nil))
		all[name] = c
	}
	return all
}

// client calls a server of either version.
type client struct{ url, token string }

func (c client) send(t *testing.T, method, path string, body any, headers ...string) (out map[string]any) {
	t.Helper()
	text, err := json.Marshal(body)
	require.NoError(t, err)
	if body == nil {
		text = nil
	}
	req, err := http.NewRequestWithContext(t.Context(), method, c.url+path, bytes.NewReader(text))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+c.token)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(hookSecret), text))
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	text, err = io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.Less(t, resp.StatusCode, 300, "%s %s: %s", method, path, text)
	_ = json.Unmarshal(text, &out) // some responses are empty
	return out
}

type object = map[string]any

// issue is what a webhook says about an issue of octo/hello.
type issue struct {
	number        int
	title, state  string
	labels        []string
	created, time time.Time
}

// deliver sends an `issues` webhook to the URL that the hook had in format 1. label is that of the action.
func (c client) deliver(t *testing.T, f *fixture, id, action, label string, i issue) object {
	t.Helper()
	labelOf := func(name string) object { return object{"id": 100 + len(name), "name": name} }
	labels := []object{}
	for _, name := range i.labels {
		labels = append(labels, labelOf(name))
	}
	const repository = "https://git.example.com/octo/hello"
	user := object{"id": 7, "login": "mona", "type": "User"}
	body := object{
		"action": action, "sender": user, "repository": object{"id": 42, "full_name": "octo/hello", "html_url": repository},
		"issue": object{
			"number": i.number, "title": i.title, "state": i.state, "labels": labels, "assignees": []object{user}, "user": user,
			"author_association": "OWNER", "html_url": repository + "/issues/" + strconv.Itoa(i.number),
			"created_at": i.created.UTC().Format(time.RFC3339), "updated_at": i.time.UTC().Format(time.RFC3339),
		},
	}
	if label != "" {
		body["label"] = labelOf(label)
	}
	return c.send(t, http.MethodPost, "/v1/tenants/acme/hooks/"+f.UUIDs["hooks/github"], body, githubsync.HeaderEvent, "issues", githubsync.HeaderDelivery, id)
}
