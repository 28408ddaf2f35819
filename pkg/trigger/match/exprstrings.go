package match

import (
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	celfunctions "cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/ext"
)

// CEL's estimates for the largest card would reject nearly every expression that processes a body. Such an expression
// is not estimated. Instead, each evaluation is charged for the bytes that it really processes.
const (
	// textCostMax is whenCostMax for these expressions.
	textCostMax = 200_000
	// One unit pays for this many comparisons of bytes, or for this many bytes that are read or written.
	comparedPerUnit = 256
	copiedPerUnit   = 64
	// zoneCost is the cost of loading a time zone.
	zoneCost = 200
	// patternSizeMax limits the instructions of a regular expression. Each character needs about one.
	patternSizeMax = 500
	// precisionMax limits the digits that format writes after a decimal point.
	precisionMax = 100
)

var (
	// quadraticFunctions can need time or memory in proportion to the product of their arguments' sizes.
	quadraticFunctions = []string{"indexOf", "lastIndexOf", "replace", "join", "format"}
	// linearFunctions copy their text about once.
	linearFunctions = []string{"charAt", "lowerAscii", "upperAscii", "split", "substring", "trim", "reverse", "strings.quote"}
	// meteredFunctions are those whose use makes an expression metered.
	meteredFunctions = slices.Concat(quadraticFunctions, linearFunctions, timeFunctions, []string{"matches", "date", globName})
)

// meteredField reports whether reading a field makes an expression metered. CEL can't estimate a text that
// contains a number or a time.
func meteredField(object *types.Type, name string) bool {
	return !object.IsExactType(externalType) && slices.Contains([]string{"body", "line", "at", "created_at", "number"}, name)
}

// stringOptions returns CEL's string extensions and the limits of regular expressions.
func stringOptions() []cel.EnvOption {
	return []cel.EnvOption{
		// Version 5 adds only the library's own costs, which would override textCost.
		ext.Strings(ext.StringsVersion(4), ext.StringsMaxPrecision(precisionMax)),
		guardQuadratic, guardPatterns,
		cel.ASTValidators(cel.ValidateRegexLiterals()), cel.RegexProgramSizeLimit(patternSizeMax),
	}
}

// guardQuadratic makes the quadraticFunctions check their cost first. CEL charges a call only after it has returned,
// and card.body.replace("", card.body) would allocate 64 GiB.
func guardQuadratic(e *cel.Env) (*cel.Env, error) {
	declared := e.Functions()
	for _, name := range quadraticFunctions {
		bindings, err := declared[name].Bindings()
		if err != nil {
			return nil, err
		}
		var overloads []cel.FunctionOpt
		for _, o := range declared[name].OverloadDecls() {
			i := slices.IndexFunc(bindings, func(b *celfunctions.Overload) bool { return b.Operator == o.ID() })
			overloads = append(overloads, cel.MemberOverload(o.ID(), o.ArgTypes(), o.ResultType(), cel.FunctionBinding(guarded(name, bindings[i]))))
		}
		if e, err = cel.Function(name, overloads...)(e); err != nil {
			return nil, err
		}
	}
	return e, nil
}

func guarded(name string, binding *celfunctions.Overload) celfunctions.FunctionOp {
	return func(args ...ref.Val) ref.Val {
		switch units, _ := textUnits(name, args); {
		case units > textCostMax:
			return types.NewErr("%s is too expensive for texts of this size", name)
		case binding.Unary != nil:
			return binding.Unary(args[0])
		case binding.Binary != nil:
			return binding.Binary(args[0], args[1])
		}
		return binding.Function(args...)
	}
}

// textCost charges the calls of a metered expression.
type textCost struct{}

// CallCost implements cost.ActualCostEstimator.
func (textCost) CallCost(function, _ string, args []ref.Val, result ref.Val) *uint64 {
	units, ok := textUnits(function, args)
	if !ok {
		return nil
	}
	if types.IsError(result) { // the error of a guard names the function, so the limit must not replace it
		units = min(units, textCostMax/2)
	}
	return new(1 + units)
}

// textUnits returns the cost of a call, whose target is its first argument. ok is false if CEL's own cost applies.
func textUnits(function string, args []ref.Val) (units uint64, ok bool) {
	var texts [3]string
	for i := range min(len(args), len(texts)) {
		texts[i] = stringOf(args[i])
	}
	size := func(i int) uint64 { return uint64(len(texts[i])) }
	switch function {
	case "contains":
		return size(0) / comparedPerUnit, true
	case "matches":
		instructions, _ := types.RegexProgramSize(texts[1]) // the call itself reports an invalid pattern
		return size(1) + uint64(max(instructions, 0))*(1+size(0)/comparedPerUnit), true
	case "indexOf", "lastIndexOf":
		return size(0)/copiedPerUnit + size(0)*size(1)/comparedPerUnit, true
	case "replace":
		return (2*size(0) + uint64(max(strings.Count(texts[0], texts[1]), 0))*size(2)) / copiedPerUnit, true
	case "join":
		return printedBytes(args[0], size(1)) / copiedPerUnit, true
	case "format":
		return (size(0) + printedBytes(args[len(args)-1], precisionMax)) / copiedPerUnit, true
	case globName:
		return globUnits(texts[0], texts[1]), true
	case "date":
		return zoneCost + size(1), true
	}
	if slices.Contains(timeFunctions, function) {
		return zoneCost, len(args) > 1
	}
	return 2 * size(0) / copiedPerUnit, function == "fold" || slices.Contains(linearFunctions, function)
}

// printedBytes returns about how long a value is as text, with a separator after each item. It stops counting
// above what an evaluation can pay for.
func printedBytes(v ref.Val, separator uint64) uint64 {
	n := 1 + separator + uint64(len(stringOf(v)))
	items, ok := v.(traits.Iterable)
	if !ok {
		return n
	}
	for it := items.Iterator(); it.HasNext() == types.True && n/copiedPerUnit <= textCostMax; {
		item := it.Next()
		n += printedBytes(item, separator)
		if entries, ok := v.(traits.Mapper); ok {
			n += printedBytes(entries.Get(item), separator)
		}
	}
	return n
}

// stringOf returns a string's text, and "" for other values.
func stringOf(v ref.Val) string {
	s, _ := v.(types.String)
	return string(s)
}
