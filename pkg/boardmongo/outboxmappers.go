package boardmongo

import (
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"
)

// The fields that object mappers add to a document of the outbox. They are listed one by one, so that a
// misspelled field, such as _data or type, is still rejected.
var (
	// mapperFields are compared exactly.
	mapperFields = []string{
		"__v", "__t", // Mongoose
		"_class",          // Spring Data
		"_t", "className", // the drivers for C# and Java, and Morphia
		"_type", "c_at", "u_at", // Mongoid
		"_cls", "_types", // MongoEngine
		"_class_id", "revision_id", // Beanie
	}
	// creationFields and auditFields are named by the model, so they are compared under foldField.
	creationFields = []string{"createdat", "createdon", "createddate", "datecreated", "insertedat"}
	auditFields    = []string{
		"updatedat", "modifiedat", "modifiedon", "lastmodifieddate", "lastupdated", "createdby", "updatedby", "lastmodifiedby", "version", "lockversion",
	}
)

// foldField makes createdAt, CreatedAt and created_at equal.
func foldField(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

func isCreationField(name string) bool {
	return name == "c_at" || slices.Contains(creationFields, foldField(name))
}

func isMapperField(name string) bool {
	return slices.Contains(mapperFields, name) || isCreationField(name) || slices.Contains(auditFields, foldField(name))
}

// createdAt returns when a document was created, by a mapper's date or else by its _id; zero if neither says.
func createdAt(id bson.RawValue, fields []bson.RawElement) time.Time {
	for _, field := range fields {
		if at, ok := field.Value().TimeOK(); ok && isCreationField(field.Key()) {
			return at.UTC()
		}
	}
	if object, ok := id.ObjectIDOK(); ok {
		return object.Timestamp()
	}
	_, text, _ := outboxID(id) // after an error, text is no UUID
	if parsed, err := uuid.Parse(text); err == nil && parsed.Version() == 7 {
		return time.Unix(parsed.Time().UnixTime()).UTC()
	}
	return time.Time{}
}
