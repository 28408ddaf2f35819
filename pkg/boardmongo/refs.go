package boardmongo

import (
	"bytes"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// refsCachedFrom is the number of subscriptions from which a tenant's refs are cached.
	refsCachedFrom = 8
	// refsTenantsMax is for how many tenants they are cached.
	refsTenantsMax = 256
)

// refsCache spares decoding the refs of unchanged subscriptions. Their index keys are still read for each batch of
// events, because any process of any version may have saved a subscription (T7, new triggers).
type refsCache struct {
	tenants cache.Map[string, decodedRefs]
}

type decodedRefs struct {
	docs []bson.Raw
	refs []trigger.SubscriptionRef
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
		c.tenants.Put(tenantID, decodedRefs{docs, slices.Clone(refs)}, refsTenantsMax)
	}
	return refs, err
}
