package boardmongo

import (
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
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
	if !tracker.ValidID(tenantID) {
		return tracker.Fieldf("tenant_id", "must be a tenant's id, which matches %s", tracker.IDForm)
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

// ofTenant matches the documents of some tenants. It also matches an array that contains one of them.
func ofTenant(tenantIDs ...string) bson.E {
	return bson.E{Key: "tenant_id", Value: in(tenantForms(tenantIDs...))}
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

// OutboxUnits implements cardoutbox.Store.
func (s *Store) OutboxUnits(stored []byte) int {
	return cardoutbox.Units(len(stored), summarizedSize(stored))
}

// readPage reads the tenants behind the position after, if that is set, without those in except.
//
// A comparison matches only values of its own type, so ObjectIds follow the last string with a second command. A
// $unionWith could take no hint, and the server would try other indexes.
func readPage[E any](page sizedRead, after *string, except []string, read func(sizedRead) ([]E, error), unitsOf func(*E) int) ([]E, error) {
	readWithin := func(bounds ...bson.E) ([]E, error) {
		part := page
		tenants := append(bson.D{{Key: "$nin", Value: tenantForms(except...)}}, bounds...)
		part.filter = append(bson.D{{Key: "tenant_id", Value: tenants}}, page.filter...)
		return read(part)
	}
	if after == nil {
		return readWithin()
	}
	hex, marked := strings.CutPrefix(*after, objectIDPosition)
	if id, ok := objectIDOf(hex); marked && ok {
		return readWithin(bson.E{Key: "$gt", Value: id})
	}
	entries, err := readWithin(bson.E{Key: "$gt", Value: *after})
	for i := range entries {
		page.units -= unitsOf(&entries[i])
	}
	if err != nil || page.units <= 0 {
		return entries, err
	}
	further, err := readWithin(bson.E{Key: "$gte", Value: bson.NilObjectID})
	return append(entries, further...), err
}
