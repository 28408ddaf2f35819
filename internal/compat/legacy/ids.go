package legacy

import (
	"context"

	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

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
