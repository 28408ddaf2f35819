package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// actionLists are the fields of an action that are lists.
var actionLists = []string{"add_labels", "remove_labels", "assign", "unassign", "labels", "assignees", "links"}

// setActions sets the fields that the values of --do or --then name, such as succeeded.move=Review.
// An empty value removes the field.
func setActions(body item, flag string, values []string) error {
	for _, text := range values {
		path, typed, ok := strings.Cut(text, "=")
		if !ok {
			example := map[string]string{"do": "move=Review", "then": "succeeded.move=Review"}[flag]
			return fmt.Errorf("--%s: give a field and its value, as in --%s %s", flag, flag, example)
		}
		keys := strings.Split(strings.Trim(flag+"."+strings.ReplaceAll(strings.TrimSpace(path), "-", "_"), "."), ".")
		parent := body
		for _, key := range keys[:len(keys)-1] {
			if mapping(parent[key]) == nil {
				parent[key] = item{}
			}
			parent = mapping(parent[key])
		}
		switch key := keys[len(keys)-1]; {
		case typed == "":
			parent[key] = nil
		case key == "issue":
			on, err := strconv.ParseBool(strings.TrimSpace(typed))
			if err != nil {
				return fmt.Errorf("--%s: create.issue must be true or false", flag)
			}
			parent[key] = on
		case slices.Contains(actionLists, key):
			list, _ := parent[key].([]string)
			for _, entry := range kong.SplitEscaped(escapeExpressions(typed), ',') {
				list = append(list, strings.TrimSpace(entry))
			}
			parent[key] = list
		default:
			parent[key] = typed
		}
	}
	return nil
}

// escapeExpressions escapes the commas in each ${…} of a list, which separate no entries.
func escapeExpressions(list string) string {
	for _, source := range exprtext.All(list) {
		list = strings.Replace(list, "${"+source+"}", "${"+strings.ReplaceAll(source, ",", `\,`)+"}", 1)
	}
	return list
}

// doOf says what a trigger's `do` does.
func doOf(i item) string {
	if s := itemAs[trigger.SubscriptionSpec](i); s.Do != nil {
		return wording.Does(s.Do, nil)
	}
	return ""
}

// thenOf says what the actions of a trigger's `then` do.
func thenOf(i item) string {
	var parts []string
	for m, a := range itemAs[trigger.SubscriptionSpec](i).Then.All() {
		parts = append(parts, string(m)+": "+wording.Does(a, nil))
	}
	return strings.Join(parts, "; ")
}
