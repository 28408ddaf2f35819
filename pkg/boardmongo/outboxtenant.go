package boardmongo

import (
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// outboxTenantMax limits the tenant_id that a query may have to name.
	outboxTenantMax = 1024
	// objectIDPosition precedes an ObjectId in a position. It sorts behind all UTF-8, as ObjectIds do in an index.
	objectIDPosition = "\xff"
)

// outboxTenant returns the tenant that a document names, or "". An ObjectId stands for its usual string.
func outboxTenant(doc bson.Raw) string {
	if id, ok := doc.Lookup("tenant_id").ObjectIDOK(); ok {
		return id.Hex()
	}
	if tenantID := textOf(doc, "tenant_id"); len(tenantID) <= outboxTenantMax {
		return tenantID
	}
	return ""
}

func hasObjectIDTenant(doc bson.Raw) bool { return doc.Lookup("tenant_id").Type == bson.TypeObjectID }

func checkOutboxTenant(tenantID string) error {
	if !tracker.ValidName(tenantID) {
		return tracker.Fieldf("tenant_id", "must be a tenant's id, which matches [a-z0-9][a-z0-9-]{0,62}")
	}
	return nil
}

// objectIDOf returns the ObjectId whose usual string is text.
func objectIDOf(text string) (bson.ObjectID, bool) {
	id, err := bson.ObjectIDFromHex(text)
	return id, err == nil && id.Hex() == text
}

// tenantForms returns each value that stands for one of the tenants.
func tenantForms(tenantIDs ...string) bson.A {
	forms := bson.A{}
	for _, tenantID := range tenantIDs {
		forms = append(forms, tenantID)
		if id, ok := objectIDOf(tenantID); ok {
			forms = append(forms, id)
		}
	}
	return forms
}

// ofTenant matches a tenant's documents. It also matches an array that contains the tenant.
func ofTenant(tenantID string) bson.E {
	return bson.E{Key: "tenant_id", Value: in(tenantForms(tenantID))}
}

// onlyOfTenant is ofTenant without arrays, whose documents must not be shown to that tenant.
func onlyOfTenant(tenantID string) bson.E {
	noArray := bson.E{Key: "$not", Value: bson.D{{Key: "$type", Value: "array"}}}
	return bson.E{Key: "tenant_id", Value: append(in(tenantForms(tenantID)), noArray)}
}

// OutboxPosition implements cardoutbox.Store.
func (s *Store) OutboxPosition(stored []byte) string {
	if hasObjectIDTenant(stored) {
		return objectIDPosition + outboxTenant(stored)
	}
	return outboxTenant(stored)
}

// forTenants limits a read to the tenants behind the position after, if that is set, without those in except.
func (r *sizedRead) forTenants(after *string, except []string) {
	others := func(bounds ...bson.E) bson.D {
		tenants := append(bson.D{{Key: "$nin", Value: tenantForms(except...)}}, bounds...)
		return append(bson.D{{Key: "tenant_id", Value: tenants}}, r.filter...)
	}
	if after == nil {
		r.filter = others()
		return
	}
	hex, marked := strings.CutPrefix(*after, objectIDPosition)
	if id, ok := objectIDOf(hex); marked && ok {
		r.filter = others(bson.E{Key: "$gt", Value: id})
		return
	}
	// A comparison matches only values of its own type.
	r.then = others(bson.E{Key: "$gte", Value: bson.NilObjectID})
	r.filter = others(bson.E{Key: "$gt", Value: *after})
}
