package archive

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fixed is a store whose dump is some documents of one collection, and then an error.
type fixed struct {
	trigger.Store
	collection string
	docs       []bson.M
	err        error
}

func (f fixed) Dump(_ context.Context, put Put) (bool, error) {
	for _, doc := range f.docs {
		raw, err := bson.Marshal(doc)
		if err = errors.Join(err, put(f.collection, raw)); err != nil {
			return false, err
		}
	}
	return true, f.err
}

func written(t *testing.T, collection string, docs ...bson.M) []byte {
	t.Helper()
	var out bytes.Buffer
	require.NoError(t, Write(t.Context(), &out, fixed{Store: boardmem.New(), collection: collection, docs: docs}))
	return out.Bytes()
}

func verify(data []byte) (Summary, error) {
	return Read(bytes.NewReader(data), func(string, []byte) error { return nil })
}

func TestDamageIsNoticed(t *testing.T) {
	t.Parallel()
	good := written(t, "cards", bson.M{"_id": "acme/a", "title": "first"}, bson.M{"_id": "acme/b", "title": "second"})
	summary, err := verify(good)
	require.NoError(t, err)
	require.Equal(t, 2, summary.Count)
	require.True(t, summary.Snapshot)

	const gzipHeader = 10 // most of it has no meaning
	for i := range good {
		_, err := verify(good[:i])
		require.Error(t, err, "cut at %d", i)
		changed := slices.Clone(good)
		changed[i] ^= 0xff
		if _, err := verify(changed); i >= gzipHeader {
			require.Error(t, err, "byte %d", i)
		}
	}
	for _, extra := range [][]byte{{'\n'}, good} {
		_, err = verify(slices.Concat(good, extra))
		require.ErrorIs(t, err, ErrDamaged)
	}
}

func TestChecksumCoversTheContent(t *testing.T) {
	t.Parallel()
	unzip, err := gzip.NewReader(bytes.NewReader(written(t, "cards", bson.M{"title": "first"})))
	require.NoError(t, err)
	plain, err := io.ReadAll(unzip)
	require.NoError(t, err)
	for title, want := range map[string]error{"first": nil, "other": ErrDamaged} {
		var again bytes.Buffer
		zip := gzip.NewWriter(&again)
		_, err = zip.Write(bytes.Replace(plain, []byte("first"), []byte(title), 1))
		require.NoError(t, errors.Join(err, zip.Close()))
		_, err = verify(again.Bytes())
		require.ErrorIs(t, err, want)
	}
}

func TestOtherVersionsAreRejected(t *testing.T) {
	t.Parallel()
	for want, header := range map[string]Header{
		"not an archive":  {Archive: "other", Version: version, DataFormat: storeformat.Current},
		"has version 2":   {Archive: magic, Version: 2, DataFormat: storeformat.Current},
		"has format 1000": {Archive: magic, Version: version, DataFormat: 1000},
	} {
		var out bytes.Buffer
		w := writer{gzip.NewWriter(&out), sha256.New()}
		require.NoError(t, errors.Join(w.record(header), w.zip.Close()))
		_, err := verify(out.Bytes())
		require.ErrorContains(t, err, want)
	}
}

func TestFailedBackupCannotBeRestored(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	require.Error(t, Write(t.Context(), &out, fixed{Store: boardmem.New(), err: errors.New("mongodb://u:s3cret@db is gone")}))
	_, err := verify(out.Bytes())
	require.ErrorContains(t, err, "the backup failed")
	require.NotContains(t, err.Error(), "s3cret")
}

func TestReplicasAreNotArchived(t *testing.T) {
	t.Parallel()
	summary, err := verify(written(t, "replicas", bson.M{"_id": "/one"}))
	require.NoError(t, err)
	require.Zero(t, summary.Count)
}

// Restore ends leases, keeps slots unique, and lists the launches that were not sent yet.
func TestRestoredRows(t *testing.T) {
	t.Parallel()
	lease := time.Now().Add(time.Hour)
	r := Restore{Progress: func(string, []byte) error { return nil }, Archive: bytes.NewReader(written(t, "trigger_effects",
		bson.M{"_id": "running", "state": "running", "slot": "1", "not_before": lease},
		bson.M{"_id": "claimed", "state": "claimed", "slot": "1", "not_before": lease},
		bson.M{"_id": "retrying", "state": "pending", "slot": "2", "not_before": lease},
		bson.M{"_id": "action", "state": "pending", "kind": "action", "not_before": lease},
	))}
	var slots []string
	var due []bool
	require.NoError(t, r.Documents(func(_ string, doc []byte) error {
		slots = append(slots, text(doc, "slot"))
		due = append(due, !bson.Raw(doc).Lookup("not_before").Time().After(time.Now()))
		return nil
	}))
	require.Equal(t, []string{"1", "", "2", ""}, slots)
	require.Equal(t, []bool{false, true, false, false}, due)
	require.Equal(t, []trigger.Effect{{ID: "claimed", State: trigger.StateClaimed}, {ID: "retrying", State: trigger.StatePending}}, r.Repeats)
}
