package bytelimit

import "reflect"

// fieldBytes is about what the name of a stored field takes, with a number or a time.
const fieldBytes = 16

// Size estimates how many bytes a document takes when it is stored. The document must have no cycle.
func Size[T any](doc *T) int { return sizeOf(reflect.ValueOf(doc)) }

func sizeOf(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			size = sizeOf(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanInterface() { // it is exported
				size += sizeOf(field)
			}
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return v.Len()
		}
		for i := range v.Len() {
			size += sizeOf(v.Index(i))
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			size += sizeOf(entry.Key()) + sizeOf(entry.Value())
		}
	case reflect.String:
		if v.Len() > 0 {
			size = fieldBytes + v.Len()
		}
	default:
		if !v.IsZero() {
			size = fieldBytes
		}
	}
	return size
}
