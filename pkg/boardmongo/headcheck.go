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
	docs, err := readEach(ctx, s, collEvents, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, s.beyondHeads(calls), options.Aggregate().SetBatchSize(findBatch))
	})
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

// beyondHeads returns the pipeline that finds the keys of the events, rows and cards beyond the heads. It also finds
// the highest seqs that each tenant's triggers and projections have mentioned.
func (s *Store) beyondHeads(calls []*headCheck) (all mongo.Pipeline) {
	var tenants []string
	var laterSeqs, laterCards bson.A
	for _, c := range calls {
		head := c.In
		tenants = append(tenants, head.TenantID)
		later := bson.D{{Key: "$gte", Value: trigger.EventID(head.TenantID, head.Seq+1)}, {Key: "$lt", Value: prefixEnd(docKey(head.TenantID, "9"))}}
		laterSeqs = append(laterSeqs, bson.D{{Key: "_id", Value: later}})
		laterCards = append(laterCards, bson.D{{Key: "tenant_id", Value: head.TenantID}, {Key: "number", Value: bson.D{{Key: "$gt", Value: head.CardNumber}}}})
	}
	keys := func(anyOf bson.A) mongo.Pipeline {
		return mongo.Pipeline{{{Key: "$match", Value: bson.D{{Key: "$or", Value: anyOf}}}}, {{Key: "$limit", Value: beyondMax}}, {{Key: "$project", Value: asc("_id")}}}
	}
	highest := func(filter bson.D) mongo.Pipeline {
		seqs := bson.D{{Key: "$max", Value: bson.A{0, "$active_from_seq", "$guard.from_seq", "$schedule.last_seq"}}}
		group := bson.D{{Key: "_id", Value: "$tenant_id"}, {Key: "mentioned", Value: bson.D{{Key: "$max", Value: seqs}}}}
		return mongo.Pipeline{{{Key: "$match", Value: filter}}, {{Key: "$group", Value: group}}}
	}
	return append(keys(laterSeqs),
		unionWith(collEffects, keys(laterSeqs)),
		unionWith(collCards, keys(laterCards)),
		unionWith(collSubscriptions, highest(bson.D{{Key: "tenant_id", Value: in(tenants)}})),
		unionWith(collProjections, highest(s.filterFor(query{lookup{coll: collProjections, field: keyPrefix}, tenants}, ""))))
}
