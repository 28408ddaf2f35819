package legacy

import (
	"bytes"
	"encoding/json"
)

// Response returns the body of a response with the deprecated fields added.
func (o *Operation) Response(body any) (any, error) {
	if o.response == nil {
		return body, nil
	}
	text, err := marshal(body)
	if err != nil {
		return nil, err
	}
	return json.RawMessage(o.response.extend(make([]byte, 0, len(text)+256), text)), nil
}

// marshal returns compact JSON without HTML escapes, as the API writes it.
func marshal(v any) ([]byte, error) {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return bytes.TrimSpace(text.Bytes()), err
}

// extend appends a compact JSON value to out, with the deprecated fields after the current ones.
// It works on the text, because decoding would reorder the fields and slow down every call.
func (s *shape) extend(out, value []byte) []byte {
	if s == nil || value[0] != '{' && value[0] != '[' {
		return append(out, value...)
	}
	start := len(out)
	out = append(out, value[0])
	for i, m := range members(value) {
		if i > 0 {
			out = append(out, ',')
		}
		child := s
		if m.key != nil {
			out = appendKey(out, m.key)
			child = s.children[string(m.key)]
		}
		out = child.extend(out, m.value)
	}
	if value[0] == '[' {
		return append(out, ']')
	}
	if len(s.fields) > 0 {
		current := members(append(out[start:], '}'))
		for _, f := range s.fields {
			if text := f.valueIn(current); text != nil {
				if len(out) > start+1 {
					out = append(out, ',')
				}
				out = append(appendKey(out, []byte(f.name)), text...)
			}
		}
	}
	return append(out, '}')
}

func appendKey(out, key []byte) []byte {
	return append(append(append(out, '"'), key...), '"', ':')
}

// valueIn returns the JSON of the field for an object with these members, or nil if it has none.
func (f field) valueIn(object []member) []byte {
	switch f.role {
	case inverted:
		if string(find(object, f.value)) == "true" {
			return []byte("false")
		}
		return []byte("true")
	case inStatus:
		return find(members(find(object, "status")), f.value)
	case defaulted:
		// Only HTTP bots existed, and other kinds have other defaults.
		if find(object, f.name) != nil || find(object, "kind") != nil {
			return nil
		}
		return []byte(f.value)
	default:
		return find(object, f.value)
	}
}

// member is a member of a JSON object, or an element of an array, which has no key.
type member struct{ key, value []byte }

func find(object []member, key string) []byte {
	for _, m := range object {
		if string(m.key) == key {
			return m.value
		}
	}
	return nil
}

// members splits a valid, compact JSON object or array.
func members(text []byte) []member {
	if len(text) <= len("{}") {
		return nil
	}
	list := make([]member, 0, 16)
	var key []byte
	from := 1
	depth := 0
	for i := from; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			for i++; text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case depth == 0 && c == ':':
			key = text[from+1 : i-1]
			from = i + 1
		case depth == 0 && (c == ',' || c == '}' || c == ']'):
			list = append(list, member{key, text[from:i]})
			from = i + 1
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		}
	}
	return list
}
