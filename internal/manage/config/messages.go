package config

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// required ends the message about a missing field, which begins with its name.
const required = " is required"

func init() {
	// huma has no other way to set these than global variables.
	huma.DefaultArrayNullable = false
	for message, text := range map[*string]string{
		&validation.MsgExpectedBoolean:          "must be true or false",
		&validation.MsgExpectedNumber:           "must be a number",
		&validation.MsgExpectedInteger:          "must be a whole number",
		&validation.MsgExpectedString:           "must be a string",
		&validation.MsgExpectedArray:            "must be a list",
		&validation.MsgExpectedObject:           "must be a mapping",
		&validation.MsgExpectedOneOf:            "must be one of: %s",
		&validation.MsgExpectedMatchPattern:     "must match %s",
		&validation.MsgExpectedBePattern:        "must be %s",
		&validation.MsgExpectedMinimumNumber:    "must be at least %.0f",
		&validation.MsgExpectedMaximumNumber:    "must be at most %.0f",
		&validation.MsgExpectedMinLength:        "must have a length of at least %d",
		&validation.MsgExpectedMaxLength:        "must have a length of at most %d",
		&validation.MsgExpectedMinItems:         "must have %d or more entries",
		&validation.MsgExpectedMaxItems:         "must have at most %d entries",
		&validation.MsgExpectedMinProperties:    "must have %d or more entries",
		&validation.MsgExpectedMaxProperties:    "must have at most %d entries",
		&validation.MsgExpectedRequiredProperty: "%s" + required,
	} {
		*message = text
	}
}

// NewSchemas returns a registry for schemas of specs. It is to replace one of huma's.
func NewSchemas(prefix string) huma.Registry {
	schemas := huma.NewMapRegistry(prefix, huma.DefaultSchemaNamer)
	// A template is any JSON value, although it is kept as a text.
	schemas.RegisterTypeAlias(reflect.TypeFor[trigger.Template](), reflect.TypeFor[json.RawMessage]())
	schemas.RegisterTypeAlias(reflect.TypeFor[trigger.Limit](), reflect.TypeFor[limitSchema]())
	return schemas
}

// checkBoard returns what is wrong with a board, in the words of FieldError.
func checkBoard(_ *References, _, b *tracker.Board) []tracker.FieldError {
	found := faults(b.Validate())
	for i, fault := range found {
		found[i] = *FieldError(&huma.ErrorDetail{Location: fault.Field, Message: fault.Want})
	}
	return found
}

// FieldError returns an error of huma as one that names the field which is wrong.
func FieldError(d *huma.ErrorDetail) *tracker.FieldError {
	if name, ok := strings.CutSuffix(d.Message, required); ok && !strings.Contains(name, " ") {
		return &tracker.FieldError{Field: strings.TrimPrefix(d.Location+"."+name, "."), Want: strings.TrimSpace(required)}
	}
	if strings.HasPrefix(d.Message, "must match ^[a-z0-9][a-z0-9-]") {
		return &tracker.FieldError{Field: d.Location, Want: "must be a name of lower case letters, digits and hyphens, such as ready"}
	}
	if characters, _, _ := strings.Cut(tracker.IDForm, "{"); d.Message == "must match ^"+characters+"+$" || d.Message == "must match ^"+tracker.IDForm+"$" {
		return &tracker.FieldError{Field: d.Location, Want: "must have up to 64 letters, digits, underscores and hyphens"}
	}
	if d.Message == validation.MsgExpectedMatchAtLeastOneSchema && strings.Contains(d.Location, "member_limits.") {
		return &tracker.FieldError{Field: d.Location, Want: member.LimitWant}
	}
	return &tracker.FieldError{Field: d.Location, Want: d.Message}
}

// FieldNames lists the fields of a schema for a message, except those that it marks as deprecated.
func FieldNames(schema *huma.Schema) string {
	names := slices.Sorted(maps.Keys(schema.Properties))
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return schema.Properties[name].Deprecated }), ", ")
}
