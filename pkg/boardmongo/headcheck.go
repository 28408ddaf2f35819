package boardmongo

import (
	"context"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// beyondMax is how many documents of one collection a check of heads reads.
const beyondMax = 1000

type headCheck = batch.Call[*trigger.Head, bool]

// soundHead returns a tenant's head if that certainly needs no lift (T4, restored heads), or else nil. A replica that
// starts checks each tenant, and extentOf costs several times as much as a change. This check shares its commands.
// It reads the head first, so concurrent events can only make a head look too low.
func (s *Store) soundHead(ctx context.Context, tenantID string) *trigger.Head {
	head, err := s.HeadGet(ctx, tenantID)
	if err != nil || head.TenantID != tenantID || head.Cursor > head.Seq || head.Dirty != (head.Seq > head.Cursor) {
		return nil
	}
	ctx, cancel := s.op(ctx)
	defer cancel()
	if sound, err := s.headChecks.Do(ctx, "", tenantID, head, s.checkHeads); err != nil || !sound {
		return nil
	}
	return head
}

// checkHeads finds out for each head whether its tenant has no higher seq or card number.
func (s *Store) checkHeads(ctx context.Context, calls []*headCheck) error {
	docs, err := s.readBeyondHeads(ctx, calls)
	if err != nil {
		return err
	}
	exceeded := make(map[string]bool)
	mentioned := make(map[string]int64)
	beyond := 0
	for _, raw := range docs {
		tenantID, _, _ := strings.Cut(textOf(raw, "_id"), "/")
		if seq, ok := raw.Lookup("mentioned").AsInt64OK(); ok {
			mentioned[tenantID] = max(mentioned[tenantID], seq)
		} else {
			exceeded[tenantID] = true
			beyond++
		}
	}
	for _, c := range calls {
		head := c.In
		c.Out = beyond < beyondMax && !exceeded[head.TenantID] && mentioned[head.TenantID] <= head.Seq
	}
	return nil
}

// beyondSearch finds the documents of a collection that are beyond the heads.
type beyondSearch struct {
	coll, index string
	anyOf       bson.A
}

// readBeyondHeads returns the keys of the events, rows and cards beyond the heads. It also returns the highest seqs that
// each tenant's triggers and projections have mentioned.
func (s *Store) readBeyondHeads(ctx context.Context, calls []*headCheck) (docs []bson.Raw, err error) {
	var tenants []string
	var laterSeqs, laterCards bson.A
	for _, c := range calls {
		head := c.In
		tenants = append(tenants, head.TenantID)
		later := bson.D{{Key: "$gte", Value: trigger.EventID(head.TenantID, head.Seq+1)}, {Key: "$lt", Value: prefixEnd(docKey(head.TenantID, "9"))}}
		laterSeqs = append(laterSeqs, s.byID(collEvents, head.TenantID, later))
		laterCards = append(laterCards, bson.D{{Key: "tenant_id", Value: head.TenantID}, {Key: "number", Value: bson.D{{Key: "$gt", Value: head.CardNumber}}}})
	}
	stages := append(highestMentioned(bson.D{{Key: "tenant_id", Value: in(tenants)}}),
		unionWith(collProjections, highestMentioned(s.filterFor(query{lookup{coll: collProjections, field: keyPrefix}, tenants}))))
	for _, search := range []beyondSearch{{collEvents, indexID, laterSeqs}, {collEffects, indexID, laterSeqs}, {collCards, indexNumber, laterCards}} {
		filter := bson.D{{Key: "$or", Value: search.anyOf}}
		if !s.isSharded(search.coll) {
			stages = append(stages, unionWith(search.coll, mongo.Pipeline{op("$match", filter), op("$limit", beyondMax), op("$project", asc("_id"))}))
			continue
		}
		// A union takes no hint, so each shard would try all indexes that begin with tenant_id, for each tenant.
		found, err := findEach(ctx, s, search.coll, filter, rawOf, options.Find().SetHint(search.index).SetLimit(beyondMax).SetProjection(asc("_id")))
		if err != nil {
			return nil, err
		}
		docs = append(docs, found...)
	}
	found, err := readEach(ctx, s, collSubscriptions, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, stages, options.Aggregate().SetBatchSize(findBatch))
	})
	return append(docs, found...), err
}

func highestMentioned(filter bson.D) mongo.Pipeline {
	seqs := bson.D{{Key: "$max", Value: bson.A{0, "$active_from_seq", "$guard.from_seq", "$schedule.last_seq"}}}
	group := bson.D{{Key: "_id", Value: "$tenant_id"}, {Key: "mentioned", Value: bson.D{{Key: "$max", Value: seqs}}}}
	return mongo.Pipeline{{{Key: "$match", Value: filter}}, {{Key: "$group", Value: group}}}
}
