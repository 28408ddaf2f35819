package provider

import "encoding/json"

// Field is a field of a webhook that may be null, and so empty, or absent, and so unknown.
type Field[T any] struct {
	Present bool
	Value   T
}

// UnmarshalJSON implements json.Unmarshaler.
func (f *Field[T]) UnmarshalJSON(data []byte) error {
	f.Present = true
	return json.Unmarshal(data, &f.Value)
}
