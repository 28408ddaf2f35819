package match

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// jsonObject and jsonList are parts of an event's data. They keep their JSON, so that a template
// inserts them verbatim.
type (
	jsonObject struct {
		traits.Mapper
		raw json.RawMessage
	}
	jsonList struct {
		traits.Lister
		raw json.RawMessage
	}
)

// verbatim returns the JSON of a value that is an object, a list or a null of an event's data.
func verbatim(v ref.Val) (json.RawMessage, bool) {
	switch v := v.(type) {
	case *jsonObject:
		return v.raw, true
	case *jsonList:
		return v.raw, true
	case types.Null:
		return json.RawMessage("null"), true
	}
	return nil, false
}

// noDataError says why an event lacks the data that an expression needs.
type noDataError string

func (e noDataError) Error() string { return "the event has no payload: " + string(e) }

// data returns event.data. It is an empty object unless the event is a custom one, or has a tracker's payload.
func (f *Facts) data() ref.Val {
	f.dataRead = true
	if f.dataValue == nil {
		f.dataValue = parseData(f.e.Data)
	}
	if !f.wantsDataParts {
		return f.dataValue
	}
	if f.dataParts == nil {
		f.dataParts = decodeString(f.dataValue)
	}
	return f.dataParts
}

func parseData(data []byte) ref.Val {
	if len(data) == 0 {
		data = []byte("{}")
	}
	if !json.Valid(data) {
		return types.NewErr("the event's data is not valid JSON")
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	return nextValue(dec, data)
}

// nextValue reads a value from dec, whose input is the valid JSON in data.
func nextValue(dec *json.Decoder, data []byte) ref.Val {
	token, _ := dec.Token()
	start := dec.InputOffset() - 1
	raw := func() json.RawMessage {
		_, _ = dec.Token() // the closing bracket
		return data[start:dec.InputOffset()]
	}
	switch token {
	case json.Delim('{'):
		fields := make(map[ref.Val]ref.Val)
		for dec.More() {
			key := nextValue(dec, data)
			fields[key] = nextValue(dec, data)
		}
		return &jsonObject{types.NewRefValMap(types.DefaultTypeAdapter, fields), raw()}
	case json.Delim('['):
		var items []ref.Val
		for dec.More() {
			items = append(items, nextValue(dec, data))
		}
		return &jsonList{types.NewRefValList(types.DefaultTypeAdapter, items), raw()}
	}
	if n, ok := token.(json.Number); ok {
		return numberValue(n)
	}
	return types.DefaultTypeAdapter.NativeToValue(token)
}

// numberValue converts a number. An integer that exceeds 64 bits becomes a string, which keeps its digits.
func numberValue(n json.Number) ref.Val {
	if i, err := n.Int64(); err == nil {
		return types.Int(i)
	}
	if u, err := strconv.ParseUint(n.String(), 10, 64); err == nil {
		return types.Uint(u)
	}
	if d, err := n.Float64(); err == nil && strings.ContainsAny(n.String(), ".eE") {
		return types.Double(d)
	}
	return types.String(n)
}
