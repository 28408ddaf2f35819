package match

import (
	"fmt"
	"regexp/syntax"
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// checkedPattern is the function through which a computed pattern passes. No source can spell its name.
const checkedPattern = "@pattern"

var errPatternSize = fmt.Errorf("the regular expression is too large: the limit is about %d characters, counting each repetition", patternSizeMax)

// guardPatterns makes `matches` reject a huge pattern early. CEL compiles a pattern to learn its size, and a few
// kilobytes of repetitions compile to hundreds of megabytes.
func guardPatterns(e *cel.Env) (*cel.Env, error) {
	check := func(pattern ref.Val) ref.Val {
		if isHugePattern(stringOf(pattern)) {
			return types.WrapErr(errPatternSize)
		}
		return pattern
	}
	e, err := cel.Function(checkedPattern, cel.Overload("checked_pattern", []*cel.Type{cel.StringType}, cel.StringType, cel.UnaryBinding(check)))(e)
	if err != nil {
		return nil, err
	}
	return cel.Macros(cel.ReceiverMacro("matches", 1, expandMatches), cel.GlobalMacro("matches", 2, expandMatches))(e)
}

// expandMatches checks a literal pattern now, and has any other checked at each evaluation.
func expandMatches(factory cel.MacroExprFactory, target ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
	if target != nil {
		args = slices.Concat([]ast.Expr{target}, args)
	}
	text, pattern := args[0], args[1]
	if pattern.Kind() != ast.LiteralKind {
		pattern = factory.NewCall(checkedPattern, pattern)
	} else if isHugePattern(stringOf(pattern.AsLiteral())) {
		return nil, factory.NewError(pattern.ID(), errPatternSize.Error())
	}
	return factory.NewMemberCall("matches", text, pattern), nil
}

// isHugePattern reports whether a pattern is far beyond patternSizeMax. CEL applies the exact limit, and reports
// invalid patterns.
func isHugePattern(pattern string) bool {
	if len(pattern) > whenMaxBytes {
		return true
	}
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	return err == nil && expandedSize(parsed) > 10*patternSizeMax
}

// expandedSize counts the characters and operators of a pattern whose repetitions are written out.
func expandedSize(re *syntax.Regexp) int {
	if re.Op == syntax.OpLiteral {
		return len(re.Rune)
	}
	size := 1
	for _, sub := range re.Sub {
		size += expandedSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return size
}
