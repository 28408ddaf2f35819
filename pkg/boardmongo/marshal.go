package boardmongo

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
)

// edit returns what makes a stored document equal to v, except for the fields that are
// left out. It sets or unsets only fields that v's type has, so that an older replica
// keeps those of a newer one. Structs are edited field by field, lists and maps as a
// whole.
func edit(v any, leftOut ...string) (set bson.D, unset []string, err error) {
	values, err := valuesOf(v)
	if err != nil {
		return nil, nil, err
	}
	for _, path := range keptFieldPaths(reflect.Indirect(reflect.ValueOf(v)).Type()) {
		if slices.Contains(leftOut, path) {
			continue
		}
		if value := values.at(path); !value.IsZero() {
			set = append(set, bson.E{Key: path, Value: value})
		} else {
			unset = append(unset, path)
		}
	}
	return set, unset, nil
}

// withoutUnchanged returns an edit without the fields that are already the same in prev.
func withoutUnchanged(prev any, set bson.D, unset []string) (bson.D, []string, error) {
	was, err := valuesOf(prev)
	if err != nil {
		return nil, nil, err
	}
	set = slices.DeleteFunc(set, func(e bson.E) bool {
		value, ok := e.Value.(bson.RawValue)
		return ok && value.Equal(was.at(e.Key))
	})
	return set, slices.DeleteFunc(unset, func(path string) bool { return was.at(path).IsZero() }), nil
}

// fieldValues has the encoded fields of a document by name. A lookup in the document itself would read it from
// its beginning for each field.
type fieldValues map[string]bson.RawValue

func valuesOf(v any) (fieldValues, error) {
	raw, err := bsondoc.Marshal(v)
	if err != nil {
		return nil, err
	}
	elements, err := bson.Raw(raw).Elements()
	values := make(fieldValues, len(elements))
	for _, e := range elements {
		values[e.Key()] = e.Value()
	}
	return values, err
}

// at returns the value at a path, or the zero value.
func (f fieldValues) at(path string) bson.RawValue {
	name, rest, nested := strings.Cut(path, ".")
	if !nested {
		return f[name]
	}
	inner, ok := f[name].DocumentOK()
	if !ok {
		return bson.RawValue{}
	}
	return inner.Lookup(strings.Split(rest, ".")...)
}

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

// editedTypesMax is more than the number of types that are edited.
const editedTypesMax = 100

var pathsByType cache.Map[reflect.Type, []string]

// keptFieldPaths is fieldPaths, computed once for each type. The caller must not change the result.
func keptFieldPaths(t reflect.Type) []string {
	return pathsByType.GetOrCreate(t, editedTypesMax, func() []string { return fieldPaths(t) })
}

// fieldPaths returns the paths of all fields of a struct, also of those within others.
func fieldPaths(t reflect.Type) (paths []string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if stored := f.Tag.Get("bson"); name == "-" && stored != "" {
			name, _, _ = strings.Cut(stored, ",")
		}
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
