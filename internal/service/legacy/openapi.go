package legacy

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

const jsonMedia = "application/json"

func schemaName(ref *huma.Schema) string { return path.Base(ref.Ref) }

// bodySchema returns the schema of an operation's request, or nil.
func bodySchema(op *huma.Operation) *huma.Schema {
	if op.RequestBody == nil || op.RequestBody.Content[jsonMedia] == nil {
		return nil
	}
	return op.RequestBody.Content[jsonMedia].Schema
}

// Operation translates the requests and responses of one operation.
type Operation struct {
	request, response *shape
	// kind is the kind of resource that the path parameter name refers to, if there is one.
	kind string
}

// Extend adds the deprecated fields to the schemas, and returns the translators by operation id.
// Call it once, after all operations are registered.
func Extend(schemas huma.Registry, operations []*huma.Operation) map[string]*Operation {
	all := shapes{schemas, make(map[string]*shape)}
	out := make(map[string]*Operation, len(operations))
	for _, op := range operations {
		o := &Operation{request: all.of(bodySchema(op))}
		for status, response := range op.Responses {
			if media := response.Content[jsonMedia]; media != nil && strings.HasPrefix(status, "2") {
				o.response = all.of(media.Schema)
			}
		}
		if before, _, ok := strings.Cut(op.Path, "/{name}"); ok {
			o.kind = path.Base(before)
		}
		out[op.OperationID] = o
	}
	for name, fields := range deprecated {
		if schema := schemas.Map()[name]; schema != nil { // the registry has only the schemas of these operations
			addProperties(schemas, schema, fields)
		}
	}
	return out
}

// addProperties adds the fields to a schema, marked as deprecated.
func addProperties(schemas huma.Registry, schema *huma.Schema, fields []field) {
	for _, f := range fields {
		var property huma.Schema
		switch f.role {
		case defaulted:
			continue
		case unused:
			property = huma.Schema{Type: f.value, Description: "deprecated: it is never set", ReadOnly: true}
		case inStatus:
			property = *schemas.SchemaFromRef(schema.Properties["status"].Ref).Properties[f.value]
			property.Description = "deprecated: use status." + f.value
			property.ReadOnly = true
		default:
			property = *schema.Properties[f.value]
			property.Description = "deprecated: use " + f.value
			property.ReadOnly = f.role == copied
		}
		property.Deprecated = true
		schema.Properties[f.name] = &property
	}
	schema.PrecomputeMessages()
}

// Describe makes the fields of requests optional that a deprecated one can replace. The result is
// only for the published document: validation happens after the translation, and requires them.
func Describe(schemas huma.Registry, operations []*huma.Operation) {
	for _, op := range operations {
		ref := bodySchema(op)
		if ref == nil || ref.Ref == "" {
			continue
		}
		name := schemaName(ref)
		relaxed := *schemas.SchemaFromRef(ref.Ref)
		relaxed.Properties = maps.Clone(relaxed.Properties)
		for _, f := range deprecated[name] {
			at := slices.Index(relaxed.Required, f.value)
			if f.role != renamed || at < 0 {
				continue
			}
			relaxed.Required = slices.Delete(slices.Clone(relaxed.Required), at, at+1)
			property := *relaxed.Properties[f.value]
			property.Description = strings.TrimPrefix(property.Description+". Required, unless the deprecated "+f.name+" is given", ". ")
			relaxed.Properties[f.value] = &property
			// Responses share the schema of a resource, and keep their guarantees.
			if relaxed.Properties["status"] != nil {
				op.RequestBody.Content[jsonMedia].Schema = &huma.Schema{Ref: ref.Ref + "Request"}
			}
			schemas.Map()[schemaName(bodySchema(op))] = &relaxed
		}
	}
}

// CurrentFields lists the fields of a schema that are not deprecated, for a message.
func CurrentFields(schema *huma.Schema) string {
	names := slices.Sorted(maps.Keys(schema.Properties))
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return schema.Properties[name].Deprecated }), ", ")
}
