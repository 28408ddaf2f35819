//go:build soak

package compat_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// install applies a file of testdata to an empty store, and starts a replica. replacements are pairs of old and new text.
func (in *installation) install(binary, name string, replacements ...string) {
	t := in.t
	in.SealKey = seal.NewKey()
	file := in.editedCopy(name, replacements...)
	if in.mongo != nil {
		in.run(binary, "apply", "-f", file)
	} else { // only a server creates the data file
		chaos.ServeBinary(t, binary, in.env(), "old", "--data", in.file, "--apply", file).Stop(t)
	}
	in.Token = tokenText.FindString(in.run(binary, "tokens", "create", "mona", "--role", "admin"))
	in.serve(binary, "old")
}

// admit has MongoDB reject the writes to a collection whose documents don't match a filter.
func (in *installation) admit(collection string, filter bson.M) {
	in.t.Helper()
	command := bson.D{{Key: "collMod", Value: collection}, {Key: "validator", Value: filter}}
	require.NoError(in.t, in.mongo.Database().RunCommand(in.t.Context(), command).Err())
}

// record writes the latest release's missing baselines in a folder, for both stores. fill must end its replica.
func record[T any](t *testing.T, folder string, read func(*testing.T, trigger.Store) T, fill func(in *installation, binary string)) {
	t.Helper()
	for _, store := range []string{"file", "mongo"} {
		t.Run(store, func(t *testing.T) {
			r := recording{chaos.PreviousRelease, folder, store}
			secrets := r.baseline(r.name(".json"))
			if _, err := os.Stat(secrets); err == nil {
				t.Skipf("%s exists, and a baseline never changes", secrets)
			}
			in := &installation{t: t}
			if store == "mongo" {
				in.mongo = testdb.Store(t)
			} else {
				in.file = filepath.Join(t.TempDir(), "triggerd.db")
			}
			fill(in, chaos.BuildRelease(t, chaos.PreviousRelease))
			in.RecordedAt = time.Now().UTC().Truncate(time.Second)
			in.saveStore(r)
			writeGzip(t, r.baseline(r.name(".dump.json.gz")), indented(t, inspect(in, read)))
			require.NoError(t, os.WriteFile(secrets, indented(t, in), 0o644))
		})
	}
}

func (in *installation) saveStore(r recording) {
	if in.mongo != nil {
		writeGzip(in.t, r.baseline(r.name(".db.json.gz")), extendedJSON(in.t, in.mongo))
		return
	}
	data, err := os.ReadFile(in.file)
	require.NoError(in.t, err)
	writeGzip(in.t, r.baseline(r.name(".db.gz")), data)
}

// extendedJSON returns a database as restoreMongo reads it.
func extendedJSON(t *testing.T, store *boardmongo.Store) []byte {
	t.Helper()
	names, err := store.Database().ListCollectionNames(t.Context(), bson.D{})
	require.NoError(t, err)
	collections := make(map[string][]bson.Raw)
	for _, name := range names {
		cursor, err := store.Database().Collection(name).Find(t.Context(), bson.D{})
		require.NoError(t, err)
		var docs []bson.Raw
		require.NoError(t, cursor.All(t.Context(), &docs))
		if len(docs) > 0 {
			collections[name] = docs
		}
	}
	text, err := bson.MarshalExtJSON(collections, true, false)
	require.NoError(t, err)
	return text
}

func indented(t *testing.T, value any) []byte {
	t.Helper()
	text, err := json.MarshalIndent(value, "", " ")
	require.NoError(t, err)
	return append(text, '\n')
}

func writeGzip(t *testing.T, path string, data []byte) {
	t.Helper()
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	_, err := writer.Write(data)
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, packed.Bytes(), 0o644))
}
