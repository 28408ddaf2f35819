package match

import (
	"sync"

	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// CEL charges about one unit for some calls that read a whole value, such as size of a text, or == on nested
// lists. A loop over such calls could run for minutes within its cost limit. So in an expression with loops,
// each call costs at least its share of workMax. Work is counted in bytes that are scanned.
const (
	// workMax takes a processor a few seconds. It is so high that only calls on very large values cost more than in CEL.
	workMax = 4_000_000_000
	// itemWork is the work of visiting an item of a list or a map.
	itemWork = 32
	// comparedPerScanned is how much faster two texts are compared than one is scanned.
	comparedPerScanned = 32
	// The work for each byte of JSON that is compared, of a text that is folded or quoted, and of a pattern that is parsed.
	jsonWork    = 8
	rewriteWork = 16
	patternWork = 20_000
)

// workCost charges a call for its work, if that exceeds the usual cost.
type workCost struct {
	usual   cost.ActualCostEstimator
	perUnit uint64
	work    func(function string, args []ref.Val, result ref.Val) uint64
}

var standardCosts = sync.OnceValue(cost.StandardOverloadTrackers)

// CallCost implements cost.ActualCostEstimator.
func (c workCost) CallCost(function, overload string, args []ref.Val, result ref.Val) *uint64 {
	usual := c.usual.CallCost(function, overload, args, result)
	units := c.work(function, args, result) / c.perUnit
	if units <= 1 {
		return usual
	}
	if standard, ok := standardCosts()[overload]; ok && usual == nil {
		usual = standard(args, result)
	}
	if usual != nil {
		units = max(units, *usual)
	}
	return new(units)
}

func callWork(function string, args []ref.Val, result ref.Val) uint64 {
	var text uint64
	for _, arg := range args {
		text += uint64(len(stringOf(arg)))
	}
	switch function {
	case "startsWith", "endsWith":
		return 0
	case operators.Equals, operators.NotEquals:
		if n := itemCount(args[0]); n > 0 && n == itemCount(args[1]) {
			return max(valueWork(args[0]), valueWork(args[1]))
		}
	case operators.In:
		switch args[1].(type) {
		case *foldList:
			return rewriteWork*text + itemWork*itemCount(args[1])
		case traits.Lister:
			if itemCount(args[0]) > 0 {
				return valueWork(args[1])
			}
			return (itemWork + text/comparedPerScanned) * itemCount(args[1])
		}
	case operators.Add:
		if itemCount(args[1]) > 0 { // joining lists copies nothing, so a few steps could build a huge value
			return valueWork(args[1])
		}
	case "int", "double", "timestamp", "duration":
		return rewriteWork * text
	case checkedPattern:
		if types.IsError(result) && text <= whenMaxBytes { // otherwise matches pays, or nothing was parsed
			return patternWork * text
		}
	}
	return text
}

// itemCount returns the size of a list or a map, and 0 for other values.
func itemCount(v ref.Val) uint64 {
	if _, ok := v.(traits.Iterable); !ok {
		return 0
	}
	return cost.ActualSize(v)
}

// valueWork returns the work of reading a whole value. It stops counting above workMax.
func valueWork(v ref.Val) uint64 {
	if raw, ok := verbatim(v); ok {
		return jsonWork * uint64(len(raw))
	}
	work := itemWork + uint64(len(stringOf(v)))
	items, ok := v.(traits.Iterable)
	if !ok {
		return work
	}
	for it := items.Iterator(); work <= workMax && it.HasNext() == types.True; {
		item := it.Next()
		work += valueWork(item)
		if entries, ok := v.(traits.Mapper); ok {
			work += valueWork(entries.Get(item))
		}
	}
	return work
}
