package match

import (
	"fmt"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/bmatcuk/doublestar/v4"
)

const (
	globName = "glob"
	// globVariantsMax limits the patterns that one pattern's braces stand for. A match may try each of them.
	globVariantsMax = 1000
	// globStepsPerUnit is how many steps of the worst case one unit pays for. Real paths need far fewer steps.
	globStepsPerUnit = 4096
	// globSetupBytes is added to a text's length, because even an empty text takes work for each variant.
	globSetupBytes = 16
)

// globFunction declares glob(text, pattern).
func globFunction() cel.EnvOption {
	matches := func(text, pattern ref.Val) ref.Val {
		if globUnits(stringOf(text), stringOf(pattern)) > textCostMax { // CEL charges a call only after it has returned
			return types.NewErr("%s is too expensive for a text of this size", globName)
		}
		return types.Bool(doublestar.MatchUnvalidated(stringOf(pattern), stringOf(text)))
	}
	return cel.Function(globName, cel.Overload("glob_string_string", []*cel.Type{cel.StringType, cel.StringType}, cel.BoolType, cel.BinaryBinding(matches)))
}

// globFault says what is wrong with the pattern of a call; "" if the pattern is valid.
func globFault(arg ast.Expr) string {
	if arg.Kind() != ast.LiteralKind {
		return `the pattern of glob must be a string in quotes, as in glob(f, "docs/**")`
	}
	switch pattern := stringOf(arg.AsLiteral()); {
	case pattern == "":
		return "the pattern of glob is empty"
	case !doublestar.ValidatePattern(pattern):
		return `the pattern of glob is invalid: each [ and { needs its counterpart, and each backslash a character after it`
	case globVariants(pattern) > globVariantsMax:
		return fmt.Sprintf("the braces in the pattern of glob have more than %d combinations", globVariantsMax)
	}
	return ""
}

// globVariants returns an upper bound of the patterns that the braces stand for. It stops counting above globVariantsMax.
func globVariants(pattern string) uint64 {
	variants := uint64(1)
	var open []uint64 // the number of alternatives so far, for each open brace
	inClass := false
	for i := 0; i < len(pattern) && variants <= globVariantsMax; i++ {
		innermost := len(open) - 1
		switch c := pattern[i]; {
		case c == '\\':
			i++
		case inClass, c == '[': // a class has only plain characters
			inClass = c != ']'
		case c == '{':
			open = append(open, 1)
		case c == ',' && innermost >= 0:
			open[innermost]++
		case c == '}' && innermost >= 0:
			variants *= open[innermost]
			open = open[:innermost]
		}
	}
	return variants
}

func globUnits(text, pattern string) uint64 {
	return globVariants(pattern) * uint64(len(pattern)) * (uint64(len(text)) + globSetupBytes) / globStepsPerUnit
}
