package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/server/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of what a row of the audit log says about an edit. The API has the whole entry.
const (
	editedFieldsMax = 5
	editedValueMax  = 100
)

// editedFields lists the old and new values of an edited trigger's fields: " (Move to: review → doing)".
// It returns "" for other changes.
func editedFields(c *api.AuditChange) string {
	var before, after trigger.SubscriptionSpec
	if c.Kind != config.Subscriptions.Name || json.Unmarshal(c.Before, &before) != nil || json.Unmarshal(c.After, &after) != nil {
		return ""
	}
	return editsBetween(before, after)
}

// editsBetween is editedFields for two versions of a trigger.
func editsBetween(before, after trigger.SubscriptionSpec) string {
	was := editor.FieldsOf(before)
	is := editor.FieldsOf(after)
	either := maps.Clone(was)
	maps.Copy(either, is)
	var edits []string
	for _, path := range slices.Sorted(maps.Keys(either)) {
		switch {
		case was[path] == is[path]:
		case strings.HasPrefix(path, "args."), strings.HasPrefix(path, "vars."): // people put tokens there
			edits = append(edits, editor.FieldLabel(path)+": changed")
		default:
			edits = append(edits, editor.FieldLabel(path)+": "+editedValue(was[path])+" → "+editedValue(is[path]))
		}
	}
	if len(edits) == 0 {
		return ""
	}
	if more := len(edits) - editedFieldsMax; more > 0 {
		edits = append(edits[:editedFieldsMax], fmt.Sprintf("and %d more", more))
	}
	return " (" + strings.Join(edits, "; ") + ")"
}

// editedValue returns a field's JSON as people read it.
func editedValue(value string) string {
	var text string
	var list []string
	switch {
	case json.Unmarshal([]byte(value), &text) == nil:
		value = text
	case json.Unmarshal([]byte(value), &list) == nil:
		value = strings.Join(list, ", ")
	}
	return tracker.Clip(cmp.Or(value, "none"), editedValueMax)
}
