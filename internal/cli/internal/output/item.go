package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Item is a thing as the API shows it.
type Item map[string]any

// Str returns the field at a path such as actor.id, as a table shows it.
func (i Item) Str(path string) string {
	var v any = map[string]any(i)
	for name := range strings.SplitSeq(path, ".") {
		m, _ := v.(map[string]any)
		v = m[name]
	}
	return Cell(path, v)
}

// DecodeItem keeps numbers as they are written.
func DecodeItem(text json.RawMessage) (Item, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var i Item
	err := dec.Decode(&i)
	return i, err
}

// Time returns the time in a field; zero if it has none.
func (i Item) Time(path string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, i.Str(path))
	return at
}

// Cell is a value as a table shows it.
func Cell(path string, v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		if path == "at" || strings.HasSuffix(path, "_at") {
			if at, err := time.Parse(time.RFC3339Nano, v); err == nil {
				return at.UTC().Format(time.RFC3339)
			}
		}
		return v
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = Cell("", v[i])
		}
		return strings.Join(parts, ", ")
	case map[string]any:
		text, _ := json.Marshal(v) // it was decoded
		return string(text)
	}
	return fmt.Sprint(v)
}

// ItemAs decodes an item into one of the API's types.
func ItemAs[T any](i Item) *T {
	var e T
	if text, err := json.Marshal(i); err == nil {
		_ = json.Unmarshal(text, &e) // the fields that can be decoded are enough
	}
	return &e
}

// Given sets a field that a flag was given for.
func Given[T any](body Item, field string, v T, is bool) {
	if is {
		body[field] = v
	}
}

// Merge sets the fields of change. It sets those of mappings one by one, and the entries of
// a list by their ids if they have some. So an edit changes only what it names.
func (i Item) Merge(change Item) {
	for name, v := range change {
		was, now := Mapping(i[name]), Mapping(v)
		if was == nil || now == nil {
			i[name] = byID(i[name], v)
			continue
		}
		was.Merge(now)
		i[name] = was
	}
}

// byID returns the list was with the entries of the list now merged into it, if those have ids.
// Otherwise it returns now.
func byID(was, now any) any {
	old, _ := was.([]any)
	entries, _ := now.([]any)
	if len(entries) == 0 {
		return now
	}
	merged := slices.Clone(old)
	for _, entry := range entries {
		id := Mapping(entry)["id"]
		if id == nil {
			return now
		}
		at := slices.IndexFunc(merged, func(e any) bool { return Mapping(e)["id"] == id })
		if at < 0 {
			at = len(merged) // a column for unfinished cards goes before the terminal ones at the end
			for at > 0 && Mapping(merged[at-1])["terminal"] == true && Mapping(entry)["terminal"] != true {
				at--
			}
			merged = slices.Insert(merged, at, entry)
			continue
		}
		e := Mapping(merged[at])
		e.Merge(Mapping(entry))
		merged[at] = e
	}
	return merged
}

// Mapping returns v if it is one, else nil.
func Mapping(v any) Item {
	switch v := v.(type) {
	case Item:
		return v
	case map[string]any:
		return v
	}
	return nil
}
