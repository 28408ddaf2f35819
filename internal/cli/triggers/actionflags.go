package triggers

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// actionLists are the fields of an action that are lists.
var actionLists = []string{"add_labels", "remove_labels", "assign", "unassign", "labels", "assignees", "links"}

// setActions sets the fields that the values of --do or --then name, such as succeeded.move=Review.
// An empty value removes the field.
func setActions(body output.Item, flag string, values []string) error {
	for _, text := range values {
		path, typed, ok := strings.Cut(text, "=")
		if !ok {
			example := map[string]string{"do": "move=Review", "then": "succeeded.move=Review"}[flag]
			return fmt.Errorf("--%s: give a field and its value, as in --%s %s", flag, flag, example)
		}
		keys := strings.Split(strings.Trim(flag+"."+strings.ReplaceAll(strings.TrimSpace(path), "-", "_"), "."), ".")
		parent := body
		for _, key := range keys[:len(keys)-1] {
			if output.Mapping(parent[key]) == nil {
				parent[key] = output.Item{}
			}
			parent = output.Mapping(parent[key])
		}
		switch key := keys[len(keys)-1]; {
		case typed == "":
			parent[key] = nil
		case key == "issue", key == "lock":
			on, err := strconv.ParseBool(strings.TrimSpace(typed))
			if err != nil {
				return fmt.Errorf("--%s: %s must be true or false", flag, strings.Join(keys[1:], "."))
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
