package boardmongo

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/service/bsondoc"
)

// edit returns what makes a stored document equal to v, except for the fields that are
// left out. It sets or unsets only fields that v's type has, so that an older replica
// keeps those of a newer one. Structs are edited field by field, lists and maps as a
// whole.
func edit(v any, leftOut ...string) (set bson.D, unset []string, err error) {
	values, err := bsondoc.Marshal(v)
	if err != nil {
		return nil, nil, err
	}
	for _, path := range fieldPaths(reflect.Indirect(reflect.ValueOf(v)).Type()) {
		if slices.Contains(leftOut, path) {
			continue
		}
		if value := valueAt(values, path); !value.IsZero() {
			set = append(set, bson.E{Key: path, Value: value})
		} else {
			unset = append(unset, path)
		}
	}
	return set, unset, nil
}

// withoutUnchanged returns an edit without the fields that are already the same in prev.
func withoutUnchanged(prev any, set bson.D, unset []string) (bson.D, []string, error) {
	was, err := bsondoc.Marshal(prev)
	if err != nil {
		return nil, nil, err
	}
	set = slices.DeleteFunc(set, func(e bson.E) bool {
		value, ok := e.Value.(bson.RawValue)
		return ok && value.Equal(valueAt(was, e.Key))
	})
	return set, slices.DeleteFunc(unset, func(path string) bool { return valueAt(was, path).IsZero() }), nil
}

// valueAt returns the value at a path, or the zero value.
func valueAt(raw bson.Raw, path string) bson.RawValue { return raw.Lookup(strings.Split(path, ".")...) }

// setUnset returns the update that sets and unsets fields. It leaves out an empty
// modifier, which a server refuses.
func setUnset(set bson.D, unset []string) (update bson.D) {
	if len(set) > 0 {
		update = append(update, bson.E{Key: "$set", Value: set})
	}
	if len(unset) > 0 {
		update = append(update, bson.E{Key: "$unset", Value: asc(unset...)})
	}
	return update
}

// fieldPaths returns the paths of all fields of a struct, also of those within others.
func fieldPaths(t reflect.Type) (paths []string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Type.Kind() != reflect.Struct || f.Type == reflect.TypeFor[time.Time]() {
			paths = append(paths, name)
			continue
		}
		for _, path := range fieldPaths(f.Type) {
			paths = append(paths, strings.TrimPrefix(name+"."+path, ".")) // an embedded struct has no name
		}
	}
	return paths
}
