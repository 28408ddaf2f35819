package match

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// mediaType returns the Content-Type among a bot's headers, in lower case and without parameters.
func mediaType(headers map[string]string) string {
	for name, value := range headers {
		if strings.EqualFold(name, "Content-Type") {
			media, _, _ := strings.Cut(value, ";")
			return strings.ToLower(strings.TrimSpace(media))
		}
	}
	return ""
}

// escaperFor returns the function that escapes values in a text body of a media type, or nil if the
// type has no escapes that triggerd knows.
func escaperFor(media string) func(string) string {
	switch {
	case media == mediaForm:
		return escapeForm
	case strings.HasSuffix(media, "/json"), strings.HasSuffix(media, "+json"):
		return escapeJSON
	case strings.HasSuffix(media, "/xml"), strings.HasSuffix(media, "+xml"), media == "text/html":
		return escapeXML
	}
	return nil
}

// escapeForm percent-encodes a value. A colon needs no escape, and must stay: it is part of the mark
// that stands for the report URL until the body is sent.
func escapeForm(value string) string {
	var out strings.Builder
	for _, c := range []byte(value) {
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-_.~:", c) >= 0 {
			out.WriteByte(c)
		} else {
			fmt.Fprintf(&out, "%%%02X", c)
		}
	}
	return out.String()
}

func escapeJSON(value string) string {
	quoted, _ := trigger.EncodeJSON(value) // a string always encodes
	return quoted[1 : len(quoted)-1]
}

func escapeXML(value string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(value)) // a Builder never fails
	return out.String()
}

// typedValue is a string of a JSON body that is only ${json(EXPRESSION)}. It is replaced by the
// expression's value, which keeps its type.
type typedValue struct{ x *expression }

// cutTyped returns the expression of a text that is ${json(EXPRESSION)}, and what precedes the expression.
func cutTyped(text string) (before, source string, ok bool) {
	rest, opens := strings.CutPrefix(text, "${")
	rest, closes := strings.CutSuffix(rest, "}")
	rest, calls := strings.CutPrefix(strings.TrimSpace(rest), "json(")
	source, callEnds := strings.CutSuffix(rest, ")")
	isWhole := opens && closes
	return text[:strings.IndexByte(text, '(')+1], source, isWhole && calls && callEnds
}

// scalarTypes are the types that can be written as text.
var scalarTypes = []*types.Type{cel.StringType, cel.IntType, cel.DoubleType, cel.BoolType, cel.TimestampType}

// yields reports whether a template can insert the expression's values of a type: a scalar, or any part
// of an event's data.
func (x *expression) yields(t *types.Type) bool {
	return slices.ContainsFunc(scalarTypes, t.IsExactType) || x.data && t.IsExactType(cel.DynType)
}

// compileTyped compiles the expression in ${json(…)}. before is the text that precedes it.
func compileTyped(before, source string, count *int) (typedValue, *exprError) {
	x, err := compileCounted(envOfLaunch, source, count)
	if err != nil {
		return typedValue{}, err.after(before)
	}
	scalar := x.out
	if x.out.Kind() == types.ListKind {
		scalar = x.out.Parameters()[0]
	}
	if !x.yields(scalar) {
		return typedValue{}, &exprError{message: fmt.Sprintf("json() takes a string, a number, true or false, or a list of one of these, not %s", x.out)}
	}
	return typedValue{x}, nil
}

// nativeValue converts a scalar, a part of an event's data or a list of these, and subtracts its size from room.
func nativeValue(v ref.Val, room *int) (any, error) {
	list, isList := v.(traits.Lister)
	raw, isData := verbatim(v)
	if !isList || isData {
		text, err := valueText(v)
		if *room -= len(text); *room < 0 {
			return nil, fmt.Errorf("exceeds %d bytes", bodyMax)
		}
		if isData {
			return raw, nil
		}
		return v.Value(), err
	}
	items := []any{}
	for it := list.Iterator(); it.HasNext() == types.True; {
		item, err := nativeValue(it.Next(), room)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}
