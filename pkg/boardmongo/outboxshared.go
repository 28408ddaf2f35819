package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// This file has the commands that the tenants of an outbox's poll share (ADR 50).

const (
	// countedPerCard limits the index keys that a count or a look into the log reads, on average for each of its cards.
	countedPerCard = 32
	// asReadBytes limits the documents that one statement compares.
	asReadBytes = 1 << 20
)

// errTooMany fails a shared command, so that each of its calls gets a limit of its own.
var errTooMany = errors.New("too many documents for a shared command")

// outboxCalls has the queues of those commands.
type outboxCalls struct {
	backlogs batch.Group[string, int]
	counts   batch.Group[tenantKeys, map[string]int]
	logged   batch.Group[tenantCard, bool]
	deletes  batch.Group[[]bson.Raw, int]
}

type tenantKeys struct {
	tenantID string
	keys     []string
}

type tenantCard struct{ tenantID, cardID string }

func sortedSet(values []string) []string {
	slices.Sort(values)
	return slices.Compact(values)
}

// countOutbox counts a tenant's documents that match a filter, which must be the same for all calls of a collection.
func (s *Store) countOutbox(ctx context.Context, coll, index string, filter bson.D, tenantID string) (int, error) {
	return s.outboxCalls.backlogs.Do(ctx, coll, tenantID, tenantID, func(ctx context.Context, calls []*batch.Call[string, int]) error {
		var tenantIDs []string
		for _, c := range calls {
			tenantIDs = append(tenantIDs, c.In)
		}
		count := bson.D{{Key: "$count", Value: "n"}} // faster than $group
		if len(calls) > 1 {
			count = bson.D{{Key: "$group", Value: bson.D{{Key: "_id", Value: bounded("tenant_id")}, {Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}}}}}
		}
		totals, err := readOutbox(ctx, s, coll, index, rawOf, mongo.Pipeline{
			{{Key: "$match", Value: append(bson.D{ofTenant(tenantIDs...)}, filter...)}},
			{{Key: "$limit", Value: outboxCountMax}},
			count,
		})
		all := 0
		for _, total := range totals {
			n := int(total.Lookup("n").AsInt64())
			all += n
			group, grouped := total.Lookup("_id").DocumentOK()
			for _, c := range calls {
				if !grouped || outboxTenant(group) == c.In {
					c.Out += n
				}
			}
		}
		if all == outboxCountMax && len(calls) > 1 {
			return errTooMany
		}
		return err
	})
}

// CardOutboxCounts implements cardoutbox.Store.
func (s *Store) CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error) {
	return s.outboxCalls.counts.Do(ctx, "", tenantID, tenantKeys{tenantID, keys}, s.countChanges)
}

// countChanges reads only the index, and counts the keys itself, because $group is many times slower on a busy server.
func (s *Store) countChanges(ctx context.Context, calls []*batch.Call[tenantKeys, map[string]int]) error {
	var tenantIDs, keys []string
	for _, c := range calls {
		tenantIDs = append(tenantIDs, c.In.tenantID)
		keys = append(keys, c.In.keys...)
	}
	limit := countedPerCard * len(keys)
	type tenantKey struct{ tenantID, key string }
	counts := make(map[tenantKey]int)
	count := func(cur *mongo.Cursor) (struct{}, error) {
		counts[tenantKey{outboxTenant(cur.Current), keyText(cur.Current.Lookup("key"))}]++
		return struct{}{}, nil
	}
	counted, err := readOutbox(ctx, s, collCardOutbox, indexChangesOfCard, count, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{ofTenant(sortedSet(tenantIDs)...), keyForms(sortedSet(keys)...)}}},
		{{Key: "$limit", Value: limit}},
		{{Key: "$project", Value: append(bounded("tenant_id"), bson.E{Key: "key", Value: 1}, bson.E{Key: "_id", Value: 0})}},
	})
	switch truncated := len(counted) == limit; {
	case truncated && len(calls) > 1:
		return errTooMany
	case truncated, err != nil:
		return err
	}
	for _, c := range calls {
		c.Out = make(map[string]int, len(c.In.keys))
		for _, key := range c.In.keys {
			if n := counts[tenantKey{c.In.tenantID, key}]; n > 0 {
				c.Out[key] = n
			}
		}
	}
	return nil
}

// CardMayHaveEvents implements cardoutbox.Store. It reads only the index.
func (s *Store) CardMayHaveEvents(ctx context.Context, tenantID, cardID string) (bool, error) {
	return s.outboxCalls.logged.Do(ctx, "", tenantID, tenantCard{tenantID, cardID}, s.findLogged)
}

func (s *Store) findLogged(ctx context.Context, calls []*batch.Call[tenantCard, bool]) error {
	var tenantIDs, cardIDs []string
	for _, c := range calls {
		tenantIDs = append(tenantIDs, c.In.tenantID)
		cardIDs = append(cardIDs, c.In.cardID)
	}
	limit := countedPerCard * len(calls)
	filter := bson.D{{Key: "tenant_id", Value: in(sortedSet(tenantIDs))}, {Key: "card_id", Value: in(sortedSet(cardIDs))}}
	fields := append(asc("tenant_id", "card_id"), bson.E{Key: "_id", Value: 0})
	found, err := findEach(ctx, s, collEvents, filter, func(cur *mongo.Cursor) (tenantCard, error) {
		return tenantCard{textOf(cur.Current, "tenant_id"), textOf(cur.Current, "card_id")}, nil
	}, options.Find().SetProjection(fields).SetLimit(int64(limit)).SetHint(indexEventsOfCard))
	for _, c := range calls {
		c.Out = len(found) == limit || slices.Contains(found, c.In)
	}
	return err
}

// deleteAsRead deletes one tenant's documents, unless they have changed. The server reports only a total, so each call
// of a shared command counts all documents that were missed as its own.
func (s *Store) deleteAsRead(ctx context.Context, coll string, docs []bson.Raw) (int, error) {
	if len(docs) == 0 {
		return 0, nil
	}
	return s.outboxCalls.deletes.Do(ctx, coll, outboxTenant(docs[0]), docs, func(ctx context.Context, calls []*batch.Call[[]bson.Raw, int]) error {
		var all []bson.Raw
		for _, c := range calls {
			all = append(all, c.In...)
		}
		var models []mongo.WriteModel
		for _, filter := range allAsRead(all) {
			models = append(models, mongo.NewDeleteManyModel().SetFilter(filter).SetHint(indexID))
		}
		res, err := s.bulkWrite(ctx, coll, models)
		if err != nil {
			return fmt.Errorf("delete from %s: %w", coll, err)
		}
		missed := len(all) - int(res.DeletedCount)
		for _, c := range calls {
			c.Out = max(len(c.In)-missed, 0)
		}
		return nil
	})
}

// allAsRead is asRead for many documents, with as few filters as their sizes allow. A statement costs the server
// several times as much as one more document in it.
func allAsRead(docs []bson.Raw) (filters []bson.D) {
	var ids, whole bson.A
	size := 0
	flush := func() {
		if len(ids) > 0 {
			unchanged := bson.D{{Key: "$in", Value: bson.A{"$$ROOT", literal(whole)}}}
			filters = append(filters, bson.D{{Key: "_id", Value: bson.D{{Key: "$in", Value: ids}}}, {Key: "$expr", Value: unchanged}})
		}
		ids, whole, size = nil, nil, 0
	}
	for _, doc := range docs {
		if comparesSize(doc) {
			filters = append(filters, asRead(doc))
			continue
		}
		ids = append(ids, doc.Lookup("_id"))
		whole = append(whole, doc)
		if size += len(doc); size >= asReadBytes || len(ids) == outboxPage { // the server compares each pair
			flush()
		}
	}
	flush()
	return filters
}
