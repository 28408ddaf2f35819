package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of what a row of the audit log says about an edit. The API has the whole entry.
const (
	editedFieldsMax = 5
	editedValueMax  = 100
)

// auditedObject has the fields that the audit log shows of an object, whether or not they have changed.
type auditedObject struct {
	Role, Tenant string
	// The reason that a person has typed is in one of these.
	Note    string
	Decided struct{ Note string }
}

// detailsOf returns what a row of the audit log says after an object's name: " (Move to: review → doing)", or "".
func detailsOf(c *api.AuditChange) string {
	var object auditedObject
	_ = json.Unmarshal(c.After, &object) // a deleted object has no details
	var details []string
	if c.Kind == "token" && c.Before == nil && object.Role != "" {
		details = append(details, object.Role+" in "+cmp.Or(object.Tenant, "all tenants"))
	}
	details = append(details, editedFields(c)...)
	if note := cmp.Or(object.Note, object.Decided.Note); note != "" {
		details = append(details, "Reason: "+note)
	}
	return inParentheses(details)
}

func inParentheses(details []string) string {
	if len(details) == 0 {
		return ""
	}
	return " (" + strings.Join(details, "; ") + ")"
}

// editedFields lists the old and new values of what people can edit of an object.
func editedFields(c *api.AuditChange) []string {
	switch c.Kind {
	case config.Subscriptions.Name:
		return editsOf[trigger.SubscriptionSpec](c, editor.FieldLabel)
	case config.Bots.Name:
		return editsOf[trigger.BotSpec](c, pathLabel)
	case config.Boards.Name:
		return editsOf[tracker.BoardSpec](c, pathLabel)
	case config.Hooks.Name:
		return editsOf[trigger.HookSpec](c, pathLabel)
	case config.Projections.Name:
		return editsOf[trigger.ProjectionSpec](c, pathLabel)
	case "tenant":
		return editsOf[api.TenantBody](c, pathLabel)
	case "card":
		return editsOf[auditedCard](c, pathLabel)
	}
	return nil
}

// auditedCard has the fields of a card that people edit.
type auditedCard struct {
	Title     string   `json:"title,omitempty"`
	Body      string   `json:"body,omitempty"`
	Column    string   `json:"column,omitempty"`
	Labels    []string `json:"labels,omitempty"`
	Assignees []string `json:"assignees,omitempty"`
	Due       string   `json:"due,omitempty"`
}

// pathLabel is editor.FieldLabel, and keeps apart the nested fields that share a label.
func pathLabel(path string) string {
	root, rest, isNested := strings.Cut(path, ".")
	if label := editor.FieldLabel(path); !isNested || label != editor.FieldLabel(root) {
		return label
	}
	return editor.FieldLabel(root) + ", " + strings.ReplaceAll(rest, "_", " ")
}

// editsOf compares the fields that a type has of a change. It returns nothing for a creation or a deletion.
func editsOf[Spec any](c *api.AuditChange, label func(path string) string) []string {
	var before, after Spec
	if json.Unmarshal(c.Before, &before) != nil || json.Unmarshal(c.After, &after) != nil {
		return nil
	}
	return editsBetween(editor.FieldsOf(before), editor.FieldsOf(after), label)
}

// unshownFields are those whose values a row leaves out, because people put tokens there.
var unshownFields = []string{"args", "vars", "headers", "body"}

// editsBetween lists the differences between two results of editor.FieldsOf.
func editsBetween(was, is map[string]string, label func(path string) string) (edits []string) {
	either := maps.Clone(was)
	maps.Copy(either, is)
	for _, path := range slices.Sorted(maps.Keys(either)) {
		switch root, _, _ := strings.Cut(path, "."); {
		case was[path] == is[path]:
		case slices.Contains(unshownFields, root):
			edits = append(edits, label(path)+": changed")
		default:
			edits = append(edits, label(path)+": "+editedValue(was[path])+" → "+editedValue(is[path]))
		}
	}
	if more := len(edits) - editedFieldsMax; more > 0 {
		edits = append(edits[:editedFieldsMax], fmt.Sprintf("and %d more", more))
	}
	return edits
}

// editedValue returns a field's JSON as people read it.
func editedValue(value string) string {
	var text string
	var list []string
	var columns []tracker.Column
	switch {
	case json.Unmarshal([]byte(value), &text) == nil:
		value = text
	case json.Unmarshal([]byte(value), &list) == nil:
		value = strings.Join(list, ", ")
	case json.Unmarshal([]byte(value), &columns) == nil && columns[0].ID != "": // an empty list is one of strings
		value = columnsText(columns)
	}
	return tracker.Clip(cmp.Or(value, "none"), editedValueMax)
}

func columnsText(columns []tracker.Column) string {
	var titles []string
	for _, column := range columns {
		if column.Terminal {
			titles = append(titles, column.Title()+" (terminal)")
		} else {
			titles = append(titles, column.Title())
		}
	}
	return strings.Join(titles, ", ")
}

// shownFields is editor.FieldsOf with the names and the placeholders that the editor shows.
func shownFields(s trigger.SubscriptionSpec, source tracker.NameSource) map[string]string {
	names := display.On(source, s.On.BoardID)
	s.On.BoardID = names.Board()
	s.On.From = names.Column(s.On.From)
	s.On.To = names.Column(s.On.To)
	s.On.Actors = names.People(s.On.Actors)
	s.If.Columns = slices.Clone(s.If.Columns)
	for i, id := range s.If.Columns {
		s.If.Columns[i] = names.Column(id)
	}
	s.If.LabelsAll = names.GroupedLabels(s.If.LabelsAll)
	s.If.LabelsAny = names.GroupedLabels(s.If.LabelsAny)
	s.If.LabelsNone = names.GroupedLabels(s.If.LabelsNone)
	s.If.Assignees = names.People(s.If.Assignees)
	s.Consume = names.GroupedLabels(s.Consume)
	if s.Do != nil {
		s.Do = wording.Named(s.Do, names)
		for _, text := range s.Do.Texts() {
			*text = phrasebook.Shorten(*text, s.On.Zone)
		}
	}
	return editor.FieldsOf(s)
}
