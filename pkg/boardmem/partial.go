package boardmem

import (
	"cmp"
	"reflect"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/base/clone"
)

// partial returns a copy of a document that has only the fields of the set, as a projection does in
// MongoDB. It does not encode the document, which would take several times as long.
func partial[T any](doc *T, fields fieldSet) T {
	var out T
	fields.assign(reflect.ValueOf(&out).Elem(), reflect.ValueOf(doc).Elem())
	return clone.Of(out)
}

// assign sets the fields of the set in a zero value. A path applies to each element of a slice, and
// selects nothing in a value that has no fields.
func (f fieldSet) assign(to, from reflect.Value) {
	switch {
	case f == nil:
		to.Set(from)
	case from.Kind() == reflect.Struct:
		indexes := fieldIndexes(from.Type())
		for name, inner := range f {
			if index, ok := indexes[name]; ok {
				inner.assign(to.FieldByIndex(index), from.FieldByIndex(index))
			}
		}
	case from.Kind() == reflect.Pointer && !from.IsNil():
		to.Set(reflect.New(from.Type().Elem()))
		f.assign(to.Elem(), from.Elem())
	case from.Kind() == reflect.Slice && from.Type().Elem().Kind() == reflect.Struct:
		to.Set(reflect.MakeSlice(from.Type(), from.Len(), from.Len()))
		for i := range from.Len() {
			f.assign(to.Index(i), from.Index(i))
		}
	case from.Kind() == reflect.Map:
		to.Set(reflect.MakeMap(from.Type()))
		for name, inner := range f {
			if k := reflect.ValueOf(name); inner == nil {
				to.SetMapIndex(k, from.MapIndex(k))
			}
		}
	}
}

// indexesByType has the result of fieldIndexes for each type.
var indexesByType sync.Map

// fieldIndexes returns the stored fields of a struct, by their stored names.
func fieldIndexes(t reflect.Type) map[string][]int {
	if have, ok := indexesByType.Load(t); ok {
		return have.(map[string][]int)
	}
	indexes := make(map[string][]int)
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(cmp.Or(field.Tag.Get("bson"), field.Tag.Get("json")), ","); name != "" && name != "-" {
			indexes[name] = field.Index
		}
	}
	indexesByType.Store(t, indexes)
	return indexes
}
