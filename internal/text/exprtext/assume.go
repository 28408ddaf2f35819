package exprtext

import (
	"slices"
	"strconv"
)

// Assume returns a boolean expression without the tests that are unknown. A test is an operand of &&, || or !. Each
// unknown test becomes the constant that favors a true result, so the result is true whenever the original can be.
func (ts Tokens) Assume(unknown func(test Tokens) bool) Tokens { return ts.assume(unknown, true) }

// Tests returns the tests of a boolean expression.
func (ts Tokens) Tests() (tests []Tokens) {
	ts.Assume(func(test Tokens) bool {
		tests = append(tests, test)
		return false
	})
	return tests
}

func (ts Tokens) assume(unknown func(Tokens) bool, favored bool) Tokens {
	last := len(ts) - 1
	logical := ts.outermost("&&", "||")
	switch {
	case ts.outermost("?") >= 0: // a conditional is one test
	case logical >= 0:
		return slices.Concat(ts[:logical].assume(unknown, favored), ts[logical:logical+1], ts[logical+1:].assume(unknown, favored))
	case ts.outermost("==", "!=", "<", "<=", ">", ">=", "in") >= 0: // a leading ! negates only its left side
	case ts.at(0).is("!"):
		return slices.Concat(ts[:1], ts[1:].assume(unknown, !favored))
	case ts.at(0).is("(") && ts.lastGroup() == 0:
		return slices.Concat(ts[:1], ts[1:last].assume(unknown, favored), ts[last:])
	}
	if unknown(ts) {
		return Tokens{{Name, strconv.FormatBool(favored)}}
	}
	return ts
}

// outermost returns the index of the first of the symbols outside all brackets, or -1.
func (ts Tokens) outermost(symbols ...string) int {
	depth := 0
	for i, t := range ts {
		if depth += t.nesting(); depth == 0 && t.is(symbols...) {
			return i
		}
	}
	return -1
}
