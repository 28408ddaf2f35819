package boardmongo

import (
	"bytes"
	"context"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// refsCachedFrom is the number of subscriptions from which a tenant's refs are cached.
	refsCachedFrom = 8
	// refsListedMax is the most refs that are listed for each batch. For more, the server returns a digest.
	refsListedMax = 32
	// refsTenantsMax is for how many tenants they are cached.
	refsTenantsMax = 256
)

// refsCache spares listing and decoding the refs of unchanged subscriptions. The server still reads their index keys for
// each batch of events, because any process of any version may have saved a subscription (T7, new triggers).
type refsCache struct {
	tenants cache.Map[string, decodedRefs]
}

type decodedRefs struct {
	docs []bson.Raw
	refs []trigger.SubscriptionRef
	// digest is the server's hash of exactly these refs; 0 if it is unknown.
	digest int64
}

// digestedRefs is the result of digestQuery.
type digestedRefs struct {
	Digest int64                     `bson:"digest"`
	Refs   []trigger.SubscriptionRef `bson:"refs"`
}

// digestQuery finds one document with the digest of a tenant's refs, or none if there are no refs. The refs that it
// returns on request are from the same read, so the digest is theirs even if a subscription is saved meanwhile.
func digestQuery(tenantID string, withRefs bool) query {
	ref := bson.D{{Key: "id", Value: "$id"}, {Key: "revision", Value: "$revision"}, {Key: "updated_at", Value: "$updated_at"}}
	group := bson.D{{Key: "_id", Value: "$tenant_id"}, {Key: "refs", Value: bson.D{{Key: "$push", Value: ref}}}}
	digest := bson.D{{Key: "$toHashedIndexKey", Value: bson.D{{Key: "refs", Value: "$refs"}}}}
	fields := bson.D{{Key: "tenant_id", Value: "$_id"}, {Key: "digest", Value: digest}}
	q := enabledSubscriptions(tenantID)
	q.summary.name = " digest"
	if withRefs {
		q.summary.name = " digest and refs"
		fields = append(fields, bson.E{Key: "refs", Value: 1})
	}
	q.summary.stages = mongo.Pipeline{{{Key: "$group", Value: group}}, {{Key: "$project", Value: fields}}}
	return q
}

// nextQuery returns the query whose result currentRefs needs.
func (d decodedRefs) nextQuery(tenantID string) query {
	if len(d.refs) <= refsListedMax {
		return enabledSubscriptions(tenantID)
	}
	return digestQuery(tenantID, d.digest == 0)
}

// currentRefs returns a tenant's refs, given the result of cached.nextQuery. It reads them if their digest has changed.
func (s *Store) currentRefs(ctx context.Context, tenantID string, cached decodedRefs, docs []bson.Raw) ([]trigger.SubscriptionRef, error) {
	if len(cached.refs) <= refsListedMax {
		return s.refs.decode(tenantID, docs)
	}
	found, err := decodeAll[digestedRefs](docs, nil)
	if len(found) > 0 && cached.digest != 0 {
		if found[0].Digest == cached.digest {
			return slices.Clone(cached.refs), nil
		}
		q := digestQuery(tenantID, true)
		found, err = decodeAll[digestedRefs](s.findShared(ctx, q.lookup, tenantID, q.values...))
	}
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		s.refs.tenants.Delete(tenantID)
		return []trigger.SubscriptionRef{}, nil
	}
	s.refs.tenants.Put(tenantID, decodedRefs{refs: slices.Clone(found[0].Refs), digest: found[0].Digest}, refsTenantsMax)
	return found[0].Refs, nil
}

// decode is decodeAll for the refs of a tenant.
func (c *refsCache) decode(tenantID string, docs []bson.Raw) ([]trigger.SubscriptionRef, error) {
	if len(docs) < refsCachedFrom {
		return decodeAll[trigger.SubscriptionRef](docs, nil)
	}
	have, _ := c.tenants.Get(tenantID)
	if slices.EqualFunc(have.docs, docs, func(a, b bson.Raw) bool { return bytes.Equal(a, b) }) {
		return slices.Clone(have.refs), nil
	}
	refs, err := decodeAll[trigger.SubscriptionRef](docs, nil)
	if err == nil {
		c.tenants.Put(tenantID, decodedRefs{docs: docs, refs: slices.Clone(refs)}, refsTenantsMax)
	}
	return refs, err
}
