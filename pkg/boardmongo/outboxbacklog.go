package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
)

const (
	// backlogIDsMax limits the ids that a backlog has of each outbox.
	backlogIDsMax = 5000
	// backlogChunk is how many of them one command looks for.
	backlogChunk = 500
)

// backlogOutboxes are in the order in which a backlog's commands read them.
var backlogOutboxes = [...]string{collCardOutbox, collBoardOutbox}

// outboxBacklog implements cardoutbox.Backlog with the ids of the documents.
type outboxBacklog struct {
	store    *Store
	tenantID string
	// ids is by the outbox's index in backlogOutboxes.
	ids [len(backlogOutboxes)]bson.A
	// truncated is set if an outbox may have further documents. They are read once these are applied, and may then
	// include later ones.
	truncated bool
}

// Backlog implements cardoutbox.BacklogReader with one command, unless there are over a thousand changes.
func (p internalPorts) Backlog(ctx context.Context, tenantID string) (cardoutbox.Backlog, error) {
	b := &outboxBacklog{store: p.Store, tenantID: tenantID}
	if found, err := b.readIDs(ctx); !found {
		return nil, err
	}
	return b, nil
}

// Waiting implements cardoutbox.BacklogReader. Each span has one version.
func (p internalPorts) Waiting(ctx context.Context, tenantID string) (cardoutbox.Waiting, error) {
	spanOf := func(cur *mongo.Cursor) (cardoutbox.Span, error) {
		version := pendingVersion(cur.Current)
		return cardoutbox.Span{Key: keyText(cur.Current.Lookup("key")), From: version, To: version}, nil
	}
	spans, err := readOutbox(ctx, p.Store, collCardOutbox, indexChangesDue, spanOf, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{notRejected, ofTenant(tenantID)}}},
		{{Key: "$replaceWith", Value: bounded("key", "version")}},
	})
	if err != nil {
		return cardoutbox.Waiting{}, fmt.Errorf("list the changes in %s of tenant %s: %w", collCardOutbox, tenantID, err)
	}
	return cardoutbox.Waiting{Spans: spans}, nil
}

func (b *outboxBacklog) readIDs(ctx context.Context) (found bool, _ error) {
	var stages mongo.Pipeline
	for i, coll := range backlogOutboxes {
		stages = append(stages, branch(i, coll, mongo.Pipeline{
			{{Key: "$match", Value: b.notStuck()}},
			{{Key: "$limit", Value: backlogIDsMax}},
			{{Key: "$replaceWith", Value: bounded("_id")}},
		})...)
	}
	docs, err := readOutbox(ctx, b.store, collCardOutbox, indexChangesDue, rawOf, stages)
	if err != nil {
		return false, fmt.Errorf("read the outboxes of tenant %s: %w", b.tenantID, err)
	}
	clear(b.ids[:])
	for _, doc := range docs {
		if id, err := doc.LookupErr("_id"); err == nil {
			i := branchOf(doc, len(backlogOutboxes))
			b.ids[i] = append(b.ids[i], id)
		}
	}
	b.truncated = len(docs) >= backlogIDsMax
	return len(docs) > 0, nil
}

// notStuck matches the tenant's documents that are neither rejected, nor wait for something that only the application or
// a person can supply, nor wait behind such a document.
func (b *outboxBacklog) notStuck() bson.D {
	behindStuck := bson.D{
		{Key: fieldWaiting, Value: waitsBehind}, {Key: fieldCause, Value: ""}, {Key: fieldRetryAt, Value: bson.D{{Key: "$gt", Value: b.store.Now()}}},
	}
	return bson.D{
		notRejected, {Key: fieldWaiting, Value: bson.D{{Key: "$ne", Value: waitsFirst}}}, ofTenant(b.tenantID), {Key: "$nor", Value: bson.A{behindStuck}},
	}
}

// Remains implements cardoutbox.Backlog.
func (b *outboxBacklog) Remains(ctx context.Context) (bool, error) {
	for i, coll := range backlogOutboxes {
		for len(b.ids[i]) > 0 {
			n := min(len(b.ids[i]), backlogChunk)
			filter := append(b.notStuck(), bson.E{Key: "_id", Value: in(b.ids[i][:n])})
			left, err := readOutbox(ctx, b.store, coll, indexID, rawOf, anyMatch(filter))
			if err != nil {
				return false, fmt.Errorf("read %s of tenant %s: %w", coll, b.tenantID, err)
			}
			if len(left) > 0 {
				return true, nil
			}
			b.ids[i] = b.ids[i][n:]
		}
	}
	if !b.truncated {
		return false, nil
	}
	return b.readIDs(ctx)
}
