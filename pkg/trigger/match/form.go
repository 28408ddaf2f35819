package match

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/common/types"
)

// The media types of forms.
const (
	mediaForm      = "application/x-www-form-urlencoded"
	mediaMultipart = "multipart/form-data"
)

// checkForm reports the parts of a compiled body that a form can't hold.
func checkForm(body any, found *faults) {
	fields, _ := body.(map[string]any)
	if len(fields) == 0 {
		found.add("body", "must be a string, or a mapping with at least one field, because the Content-Type is that of a form")
	}
	const nested = "a form can't hold a mapping or a nested list: write each value as its own field, such as \"a[b]\", or change the Content-Type"
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch value := fields[name].(type) {
		case map[string]any:
			found.add(FieldPath("body", name), nested)
		case []any:
			if i := slices.IndexFunc(value, isCollection); i >= 0 {
				found.add(fmt.Sprintf("%s[%d]", FieldPath("body", name), i), nested)
			}
		}
	}
}

// isCollection reports whether a part of a compiled body is known to yield a mapping or a list.
func isCollection(value any) bool {
	switch value := value.(type) {
	case map[string]any, []any:
		return true
	case typedValue:
		return value.x != nil && value.x.out.Kind() == types.ListKind
	}
	return false
}

// encodeForm converts a JSON object to a form. A list repeats its field.
func encodeForm(object string) (string, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal([]byte(object), &fields); err != nil {
		return "", fmt.Errorf("body: %w", err)
	}
	var form strings.Builder
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		var values []json.RawMessage
		if json.Unmarshal(fields[name], &values) != nil || values == nil {
			values = []json.RawMessage{fields[name]}
		}
		for _, value := range values {
			form.WriteString("&" + escapeForm(name) + "=" + escapeForm(formValue(value)))
			if form.Len() > 2*bodyMax {
				return "", fmt.Errorf("body: exceeds %d bytes", 2*bodyMax)
			}
		}
	}
	if form.Len() == 0 {
		return "", errors.New("body: the form has no fields, because all of its lists are empty")
	}
	return form.String()[1:], nil
}

// formValue returns the contents of a string, nothing for null, and the JSON of any other value.
func formValue(value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}
