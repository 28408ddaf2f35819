package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// fieldPath has the keys that lead to a field of a JSON object, with pathSeparator between them. A key may have a dot.
type fieldPath string

const pathSeparator = "\x00"

// String returns the path as the API writes it.
func (p fieldPath) String() string { return strings.ReplaceAll(string(p), pathSeparator, ".") }

// flatObject has the JSON of each field of an object. A list is one field.
type flatObject map[fieldPath]string

func flatten[T any](object T) flatObject {
	flat := flatObject{}
	text, _ := json.Marshal(object) // it has only texts, numbers and lists
	flat.add(nil, text)
	return flat
}

func (f flatObject) add(keys []string, value json.RawMessage) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(value, &fields) != nil {
		f[fieldPath(strings.Join(keys, pathSeparator))] = string(value)
		return
	}
	for key, field := range fields {
		f.add(append(slices.Clip(keys), key), field)
	}
}

// decode is the reverse of flatten.
func (f flatObject) decode(out any) error {
	type object = map[string]any
	root := object{}
	for path, value := range f {
		keys := strings.Split(string(path), pathSeparator)
		parent := root
		for _, key := range keys[:len(keys)-1] {
			child, ok := parent[key].(object)
			if !ok {
				child = object{}
				parent[key] = child
			}
			parent = child
		}
		parent[keys[len(keys)-1]] = json.RawMessage(value)
	}
	text, err := json.Marshal(root)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// text returns a field's value as people read it.
func (f flatObject) text(path fieldPath) string {
	value := f[path]
	var text string
	var list []string
	switch {
	case value == "true":
		return "yes"
	case value == "false":
		return "no"
	case json.Unmarshal([]byte(value), &text) == nil:
		value = text
	case json.Unmarshal([]byte(value), &list) == nil:
		value = strings.Join(list, ", ")
	}
	return cmp.Or(value, "(none)")
}

// merge compares two versions of an object with the one that both began with.
type merge struct {
	mine, theirs flatObject
	// kept has their changes in the parts that only they have changed, and contested those in the parts that both have.
	// A change that both have made is in neither.
	kept, contested []fieldPath
}

func mergeOf[T any](before, mine, theirs T, part func(field string) string) merge {
	m := merge{mine: flatten(mine), theirs: flatten(theirs)}
	was := flatten(before)
	all := maps.Clone(was)
	maps.Copy(all, m.mine)
	maps.Copy(all, m.theirs)
	edited := make(map[string]bool)
	for path := range all {
		if m.mine[path] != was[path] {
			edited[part(path.String())] = true
		}
	}
	for _, path := range slices.Sorted(maps.Keys(all)) {
		switch theirs := m.theirs[path]; {
		case theirs == was[path], theirs == m.mine[path]:
		case edited[part(path.String())]:
			m.contested = append(m.contested, path)
		default:
			m.kept = append(m.kept, path)
		}
	}
	return m
}

// result returns my version with their changes that are kept.
func (m *merge) result() flatObject {
	merged := maps.Clone(m.mine)
	for _, path := range m.kept {
		if merged[path] = m.theirs[path]; merged[path] == "" {
			delete(merged, path)
		}
	}
	return merged
}
