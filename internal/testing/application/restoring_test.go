package application

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

// This file backs up and restores the server of a world.

// newFileStore returns a store that can be backed up.
func newFileStore(t *testing.T) *boardmem.Store {
	t.Helper()
	return openFile(t, filepath.Join(t.TempDir(), "triggerd.db"))
}

func openFile(t *testing.T, path string) *boardmem.Store {
	t.Helper()
	store, err := boardmem.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Close()) })
	return store
}

// backup is an archive, with the documents that the outbox had.
type backup struct {
	archive []byte
	queued  []committed
}

func (w *world) backUp() backup {
	w.t.Helper()
	synctest.Wait()
	var out bytes.Buffer
	require.NoError(w.t, archive.Write(w.t.Context(), &out, w.outbox.Store))
	return backup{archive: out.Bytes(), queued: slices.Clone(w.queued)}
}

// restore replaces the store of the stopped server. As on MongoDB, the outbox keeps its documents, and gains those of the
// backup that it lacks.
func (w *world) restore(b backup, resume bool) *archive.Restore {
	w.t.Helper()
	path := filepath.Join(w.t.TempDir(), "restored.db")
	r := &archive.Restore{Archive: bytes.NewReader(b.archive), Progress: func(string, []byte) error { return nil }, Resume: resume}
	require.NoError(w.t, boardmem.Load(w.t.Context(), path, r.Documents, r.Finish))
	w.outbox = &outboxStore{Store: openFile(w.t, path)}
	w.store = w.outbox
	missing := slices.DeleteFunc(slices.Clone(b.queued), func(archived committed) bool {
		return slices.ContainsFunc(w.queued, func(c committed) bool { return c.Key == archived.Key && c.Version == archived.Version })
	})
	w.queued = append(missing, w.queued...)
	w.outbox.set(w.queued)
	return r
}

// importAll puts the import or the deletion of each card that the application has ever had into the outbox.
func (w *world) importAll() {
	w.diverged = nil
	var keys []string
	for _, c := range w.commits {
		keys = append(keys, c.Key)
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		w.enqueue(committed{change: w.app.repair(key)})
	}
}

func (w *world) resumeFleet() {
	w.t.Helper()
	w.call("DELETE /v1/pause", "")
}
