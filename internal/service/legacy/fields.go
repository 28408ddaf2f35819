// Package legacy keeps HTTP clients and triggers.yaml files working that were written for version
// 0.1.0 (docs/reference/deprecated.md). It translates JSON and YAML at the boundary, so that no
// handler or stored type knows the deprecated names.
package legacy

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// role says how a deprecated field relates to the current one.
type role int

const (
	renamed   role = iota // the same value, in requests and responses
	inverted              // the opposite boolean, in requests and responses
	copied                // the same value in responses; ignored in requests
	inStatus              // like copied, from the object status
	defaulted             // a current field that responses had even if it was not set
	unused                // an optional field that no response has any more
)

// field is a field of version 0.1.0.
type field struct {
	name string
	role role
	// value is the current field's name. With defaulted it is JSON, and with unused a schema type.
	value string
}

// writable reports whether the field sets a current one in requests.
func (f field) writable() bool { return f.role == renamed || f.role == inverted }

// The kinds of resources, as paths name them.
const (
	boards        = "boards"
	bots          = "bots"
	hooks         = "hooks"
	subscriptions = "subscriptions"
	projections   = "projections"
)

var (
	idField      = field{"id", copied, "name"}
	enabledField = field{"enabled", inverted, "disabled"}
)

// suffixed returns the fields whose names ended in _id.
func suffixed(names ...string) (fields []field) {
	for _, name := range names {
		fields = append(fields, field{name + "_id", renamed, name})
	}
	return fields
}

// resource returns the fields of a resource: those given, those of every resource, and the named
// ones of its status.
func resource(own []field, status ...string) []field {
	fields := append(slices.Clone(own), idField)
	for _, name := range append(status, "revision", "updated_at") {
		fields = append(fields, field{name, inStatus, name})
	}
	return fields
}

// deprecated has the fields of 0.1.0, by the name of today's schema.
var deprecated = map[string][]field{
	"Board": resource(nil, "dangling"),
	"Bot":   resource([]field{{"replay", defaulted, `"safe"`}}, "rotating_since"),
	"Hook":  resource(suffixed("board"), "dangling", "path", "rotating_since"),
	"Subscription": resource(
		append(suffixed("bot"), enabledField, field{"mode", defaulted, `"direct"`}, field{"max_per_minute", defaulted, "100"}, field{"vars", defaulted, "{}"}),
		"dangling", "active_from_seq", "paused", "paused_by", "paused_why", "failing", "failing_since", "guard", "requires",
	),
	"Projection":  resource([]field{enabledField, {"from_board_id", renamed, "from"}, {"to_board_id", renamed, "to"}}, "dangling", "active_from_seq"),
	"EventFilter": suffixed("board"),
	"Guard":       {{"held_from", unused, huma.TypeInteger}, {"discard_from", unused, huma.TypeInteger}},
	"Dangling":    {idField},
	"LeftOut":     {idField},

	"Card":         suffixed("board", "column", "bot"),
	"CardDetail":   suffixed("board", "column", "bot"),
	"ListedCard":   suffixed("board", "column", "bot"),
	"CardBody":     suffixed("board", "column"),
	"MoveBody":     suffixed("column"),
	"BulkMoveBody": suffixed("board", "column"),

	"Event":        {{"before_unknown", unused, huma.TypeBoolean}},
	"Effect":       suffixed("bot", "subscription", "projection"),
	"EffectDetail": suffixed("bot", "subscription", "projection"),
	"Explanation":  append(suffixed("subscription"), field{"subscription_name", copied, "subscription"}),
	"Taker":        append(suffixed("subscription"), field{"subscription_name", copied, "subscription"}),

	"Token":             suffixed("tenant", "bot"),
	"MadeToken":         suffixed("tenant", "bot"),
	"NewTokenBody":      suffixed("tenant", "bot"),
	"Pause":             suffixed("tenant", "bot"),
	"SubscriptionPause": {idField, {"held_from", unused, huma.TypeInteger}},
}

// references has the fields of requests that may have the UUID of a resource, and its kind.
var references = map[string]map[string]string{
	"Hook":         {"board": boards},
	"Subscription": {"bot": bots},
	"Projection":   {"from": boards, "to": boards},
	"EventFilter":  {"board": boards},
	"CardBody":     {"board": boards},
	"BulkMoveBody": {"board": boards},
	"BulkFilter":   {"bot": bots, "subscription": subscriptions},
	"NewTokenBody": {"bot": bots},
}

// shape says what to translate in a JSON object, or in each object of an array.
type shape struct {
	fields     []field
	references map[string]string
	// children has only the properties that contain something to translate.
	children map[string]*shape
}

// shapes computes the shapes of a registry's schemas, each once.
type shapes struct {
	schemas huma.Registry
	named   map[string]*shape
}

// of returns nil if values of the schema have nothing to translate.
func (all shapes) of(schema *huma.Schema) *shape {
	for schema != nil && schema.Items != nil {
		schema = schema.Items
	}
	if schema == nil || schema.Ref == "" {
		return nil
	}
	name := schemaName(schema)
	if s, ok := all.named[name]; ok {
		return s
	}
	all.named[name] = nil // in case it is recursive
	s := &shape{references: references[name], children: make(map[string]*shape)}
	s.fields = slices.DeleteFunc(slices.Clone(deprecated[name]), func(f field) bool { return f.role == unused })
	for key, property := range all.schemas.SchemaFromRef(schema.Ref).Properties {
		if child := all.of(property); child != nil {
			s.children[key] = child
		}
	}
	if len(s.fields)+len(s.references)+len(s.children) > 0 {
		all.named[name] = s
	}
	return all.named[name]
}

// queryKinds has the query parameters that name a resource, and its kind.
var queryKinds = map[string]string{"board": boards, "bot": bots, "subscription": subscriptions}

// HadID reports whether the resource with this id was migrated from one whose id was old.
func HadID(id, old string) bool { return old != "" && format1.UUID(id) == old }

// Param returns the name of the resource that a parameter identifies as in 0.1.0, or else text.
// Paths also take today's ids, which such clients find in events and launches.
func (o *Operation) Param(ctx context.Context, tables trigger.Tables, tenantID, in, param, text string) (string, error) {
	switch {
	case in == "path" && param == "name" && (format1.IsUUID(text) || tracker.NameOf(text) != text):
		return nameOf(ctx, tables, tenantID, o.kind, text)
	case in == "query" && format1.IsUUID(text):
		return nameOf(ctx, tables, tenantID, queryKinds[param], text)
	}
	return text, nil
}

// nameOf returns the name of the resource that has text as its name, id or former UUID, or else text.
func nameOf(ctx context.Context, tables trigger.Tables, tenantID, kind, text string) (string, error) {
	ids, err := listIDs(ctx, tables, tenantID, kind)
	if name, ok := findName(ids, text); ok {
		return name, nil
	}
	return text, err
}

// findName is nameOf for a list of ids. A name wins, because it may look like a UUID.
func findName(ids []string, text string) (name string, found bool) {
	for _, id := range ids {
		switch {
		case tracker.NameOf(id) == text:
			return text, true
		case id == text || HadID(id, text):
			name = tracker.NameOf(id)
		}
	}
	return name, name != ""
}

func listIDs(ctx context.Context, tables trigger.Tables, tenantID, kind string) ([]string, error) {
	switch kind {
	case boards:
		return idsOf(tables.Boards().List(ctx, tenantID))
	case bots:
		return idsOf(tables.Bots().List(ctx, tenantID))
	case hooks:
		return idsOf(tables.Hooks().List(ctx, tenantID))
	case subscriptions:
		return idsOf(tables.Subscriptions().List(ctx, tenantID))
	case projections:
		return idsOf(tables.Projections().List(ctx, tenantID))
	}
	return nil, nil
}

func idsOf[T any](list []T, err error) ([]string, error) {
	ids := make([]string, len(list))
	for i := range list {
		ids[i] = trigger.KeyOf(&list[i]).ID
	}
	return ids, err
}
