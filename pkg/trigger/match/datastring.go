package match

import (
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Applications often store an event's data as a string of JSON. An expression that reads parts of the data gets
// the object or the list in that string. Other expressions, and bots, get the string, as they always have.

// dataIsText explains an expression that reads parts of any other string.
const dataIsText = "the event's data is a string without a JSON object or list, so it has no fields"

// readsDataPart reports whether a node selects, indexes, searches or iterates over the event's data as a whole.
func readsDataPart(e ast.Expr) bool {
	var whole ast.Expr
	switch {
	case e.Kind() == ast.SelectKind:
		whole = e.AsSelect().Operand()
	case e.Kind() == ast.ComprehensionKind:
		whole = e.AsComprehension().IterRange()
	case e.AsCall().FunctionName() == operators.Index:
		whole = e.AsCall().Args()[0]
	case e.AsCall().FunctionName() == operators.In:
		whole = e.AsCall().Args()[1]
	default:
		return false
	}
	ofEvent := whole.AsSelect().FieldName() == "data" && whole.AsSelect().Operand().AsIdent() == "event"
	return ofEvent || whole.AsIdent() == "data"
}

// decodeString returns the object or the list in a string of JSON, and any other value unchanged.
func decodeString(v ref.Val) ref.Val {
	text, ok := v.(types.String)
	if !ok || text == "" {
		return v
	}
	switch decoded := parseData([]byte(text)).(type) {
	case *jsonObject, *jsonList:
		return decoded
	}
	return v
}

// readPartOfText reports whether the latest evaluation wanted a part of data that is only a string.
func (f *Facts) readPartOfText() bool {
	_, isText := f.dataParts.(types.String)
	return isText && f.dataRead && f.wantsDataParts
}
