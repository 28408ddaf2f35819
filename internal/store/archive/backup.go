package archive

import (
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// page is how many heads or events are read at once.
const page = 200

var errRunAgain = errors.New("run it again")

// local has the collections that describe an installation's processes and indexes, not its data.
var local = []string{"schema", "replicas", "fleet"}

// Write writes a backup of a store that may be in use. If reading the store fails, the archive ends
// with an error, and can't be restored.
func Write(ctx context.Context, out io.Writer, store trigger.Store) error {
	zip, _ := gzip.NewWriterLevel(out, gzip.BestSpeed) // the level is valid
	w := &writer{zip, sha256.New()}
	if err := w.record(Header{magic, version, storeformat.Current, store.Now()}); err != nil {
		return err
	}
	snapshot, err := w.documents(ctx, store)
	end := trailer{Snapshot: snapshot, SHA256: w.sum.Sum(nil)}
	if errors.Is(err, errRunAgain) {
		end.Error = err.Error()
	} else if err != nil { // a store's error may name hosts and users
		end.Error = "the store could not be read, or is in memory: the server's log has the cause"
	}
	return errors.Join(err, w.record(end), zip.Close())
}

func (w *writer) documents(ctx context.Context, store trigger.Store) (snapshot bool, err error) {
	heads, err := allHeads(ctx, store)
	if err != nil {
		return false, err
	}
	snapshot, err = store.Dump(ctx, func(collection string, doc []byte) error {
		if slices.Contains(local, collection) {
			return nil
		}
		return w.record(bson.D{{Key: "collection", Value: collection}, {Key: "document", Value: bson.Raw(doc)}})
	})
	for i := 0; i < len(heads) && !snapshot && err == nil; i++ {
		err = checkRetained(ctx, store, &heads[i])
	}
	return snapshot, err
}

// checkRetained fails if the archive may lack both an event and its rows. That happens only if an
// event that was unmatched when the backup began has been matched and deleted since.
func checkRetained(ctx context.Context, store trigger.Store, began *trigger.Head) error {
	head, err := store.HeadGet(ctx, began.TenantID)
	if errors.Is(err, tracker.ErrNotFound) {
		return fmt.Errorf("tenant %s was deleted during the backup: %w", began.TenantID, errRunAgain)
	}
	if err != nil || head.Cursor == began.Cursor {
		return err
	}
	first, err := store.EventRefs(ctx, began.TenantID, 0, began.Cursor+1, 1)
	if err == nil && len(first) == 0 {
		return fmt.Errorf("events of tenant %s that the backup needs were deleted meanwhile: %w, or raise --event-retention", began.TenantID, errRunAgain)
	}
	return err
}

func allHeads(ctx context.Context, store trigger.Heads) (all []trigger.Head, err error) {
	for after := ""; ; after = all[len(all)-1].TenantID {
		heads, err := store.HeadList(ctx, after, page)
		all = append(all, heads...)
		if err != nil || len(heads) < page {
			return all, err
		}
	}
}
