package apply

import (
	"encoding/json"
	"maps"
)

// schemaURL identifies the schema, and is where editors find that of the newest source.
const schemaURL = "https://raw.githubusercontent.com/triggerd/triggerd/main/docs/triggers.schema.json"

// JSONSchema describes the format for editors (JSON Schema 2020-12). It knows
// the form of a file, not whether what it refers to exists.
func JSONSchema() []byte {
	schemas, format := fileSchema()
	out := map[string]any{
		"$schema": "https://json-schema.org/draft/2020-12/schema", "$id": schemaURL,
		"title": "triggers.yaml", "description": "The tenants of triggerd and their configuration: docs/reference/triggers-yaml.md.",
		"$defs": schemas.Map(),
		// A file has either tenants or top-level lists.
		"minProperties": 1, "dependentSchemas": map[string]any{
			"tenants": map[string]any{"propertyNames": map[string][]string{"enum": {"policy", "tenants"}}},
			"policy":  map[string]int{"minProperties": 2},
		},
	}
	var fields map[string]any
	err := convert(format, &fields)
	maps.Copy(out, fields)
	text, merr := json.MarshalIndent(out, "", "  ")
	if err != nil || merr != nil {
		panic("apply: the schema can't be encoded") // it is made of texts and numbers
	}
	return append(text, '\n')
}
