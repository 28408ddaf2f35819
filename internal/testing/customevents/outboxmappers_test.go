package customevents

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/testdb"
)

func TestOutboxIgnoresOnlyTheFieldsOfMappers(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	r := start(t, store, file, "SECRET")
	now := time.Now()
	mappers := map[string]bson.M{
		"Mongoose":    {"__v": 0, "__t": "Paid", "createdAt": now, "updatedAt": now},
		"Spring Data": {"_class": "shop.Event", "version": int64(0), "createdDate": now, "lastModifiedDate": now, "createdBy": "shop"},
		"Mongoid":     {"_type": "Paid", "c_at": now, "u_at": now},
		"MongoEngine": {"_cls": "Event.Paid"},
		"Beanie":      {"_class_id": "Event.Paid", "revision_id": nil},
		"C#":          {"_t": bson.A{"Event", "Paid"}, "CreatedAt": bson.A{int64(1), 0}},
		"Morphia":     {"_t": "Event", "className": "shop.Event"},
		"Laravel":     {"created_at": now, "updated_at": now, "deleted_at": nil},
	}
	for name, doc := range mappers {
		maps.Copy(doc, failure(name, 1))
		insertOutbox(t, store, doc)
	}
	misspelled := []string{"Data", "_data", "date", "payload", "type", "card_id", "tenantId", "id", "cat"}
	for _, field := range misspelled {
		doc := failure(field, 2)
		maps.Copy(doc, bson.M{"__v": 0, field: "x"})
		insertOutbox(t, store, doc)
	}
	awaitOutbox(t, store)
	require.Equal(t, slices.Repeat([]string{"1"}, len(mappers)), logged(t, store))
	troubles := r.outboxTroubles(r.admin, home+"/status")
	for _, field := range misspelled {
		require.Contains(t, troubles[field].Cause, field+`": unknown field`)
	}
}
