package match

import (
	"path"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// Warning says that a condition of a subscription can't hold, or very probably is a mistake.
type Warning struct {
	Field   string `json:"field"`
	Message string `json:"message"`
}

func (w Warning) String() string { return w.Field + ": " + w.Message }

// Literal is a string in a `when` that is compared with a field, by ==, != or in.
type Literal struct {
	// Field is the field's path, such as "card.column".
	Field, Value string
	// Required is set if the expression can only be true while the field has this value.
	Required bool
	// InList is set if the field is a list, such as card.labels.
	InList bool
	// Offset is the index of the value's first character in the expression. It is 0 if the value
	// is not written literally there, for example because it has escapes.
	Offset int
}

// Literals returns the literals that a `when` compares with the fields, in the order of the text;
// none if it is invalid.
func Literals(when string, fields []string) (found []Literal) {
	if !slices.ContainsFunc(fields, func(field string) bool { return strings.Contains(when, path.Ext(field)) }) {
		return nil // parsing is slow
	}
	env, err := whenOfEvent()
	if err != nil {
		return nil
	}
	parsed, issues := env.Parse(when)
	if len(issues.Errors()) > 0 {
		return nil
	}
	source := []rune(when)
	add := func(field, e ast.Expr, l Literal) {
		value, ok := e.AsLiteral().(types.String)
		if l.Field = pathOf(field); !ok || !slices.Contains(fields, l.Field) {
			return
		}
		l.Value = string(value)
		at, _ := parsed.NativeRep().SourceInfo().GetOffsetRange(e.ID())
		start := int(at.Start) + 1 // after the quote
		if end := start + len([]rune(l.Value)); start > 0 && end < len(source) && string(source[start:end]) == l.Value && source[end] == source[start-1] {
			l.Offset = start
		}
		found = append(found, l)
	}
	for _, e := range ast.MatchDescendants(ast.NavigateAST(parsed.NativeRep()), ast.KindMatcher(ast.CallKind)) {
		operator := e.AsCall().FunctionName()
		if !slices.Contains([]string{operators.Equals, operators.NotEquals, operators.In}, operator) {
			continue
		}
		left, right := e.AsCall().Args()[0], e.AsCall().Args()[1]
		required := operator != operators.NotEquals && isConjunct(e)
		add(left, right, Literal{Required: required})
		add(right, left, Literal{Required: required, InList: operator == operators.In})
		for _, entry := range right.AsList().Elements() {
			add(left, entry, Literal{})
		}
	}
	slices.SortStableFunc(found, func(a, b Literal) int { return a.Offset - b.Offset })
	return found
}

// pathOf returns the path of a selection, such as "event.before.column".
func pathOf(e ast.Expr) string {
	if e.Kind() == ast.SelectKind {
		return pathOf(e.AsSelect().Operand()) + "." + e.AsSelect().FieldName()
	}
	return e.AsIdent()
}

// isConjunct reports whether only && stands above an expression.
func isConjunct(e ast.NavigableExpr) bool {
	parent, ok := e.Parent()
	return !ok || parent.AsCall().FunctionName() == operators.LogicalAnd && isConjunct(parent)
}

// testedTexts returns the strings that a checked expression tests some fields against: those whose nearest enclosing
// condition reads one of the paths. Unlike Literals, it also finds the string in card.column.startsWith("done").
func testedTexts(a *ast.AST, paths ...string) (texts []string) {
	root := ast.NavigateAST(a)
	readsPath := make(map[int64]bool)
	for _, e := range ast.MatchDescendants(root, ast.KindMatcher(ast.SelectKind)) {
		for above := slices.Contains(paths, pathOf(e)); above; e, above = e.Parent() {
			readsPath[e.ID()] = true
		}
	}
	for _, e := range ast.MatchDescendants(root, ast.KindMatcher(ast.LiteralKind)) {
		if text, ok := e.AsLiteral().(types.String); ok && readsPath[conditionAround(e).ID()] {
			texts = append(texts, string(text))
		}
	}
	return texts
}

// conditionAround returns the nearest boolean expression that contains e, or else the whole expression.
func conditionAround(e ast.NavigableExpr) ast.NavigableExpr {
	if parent, ok := e.Parent(); ok && !e.Type().IsExactType(types.BoolType) {
		return conditionAround(parent)
	}
	return e
}
