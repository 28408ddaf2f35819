package exprtext

import (
	"cmp"
	"fmt"
)

// Calls returns the arguments of each call of a function or method.
func (ts Tokens) Calls(name string) (calls [][]Tokens) {
	for i, t := range ts {
		if t.is(name) && ts.at(i+1).is("(") {
			calls = append(calls, ts[i+1:].arguments())
		}
	}
	return calls
}

// arguments splits the parentheses with which the tokens begin.
func (ts Tokens) arguments() (args []Tokens) {
	rest := ts[1:max(ts.outermost(")"), 1)]
	for len(rest) > 0 {
		comma := rest.outermost(",")
		if comma < 0 {
			return append(args, rest)
		}
		args = append(args, rest[:comma])
		rest = rest[comma+1:]
	}
	return args
}

// Today returns the expression for the event's date in a zone, or for "" in UTC.
func Today(zone string) string { return fmt.Sprintf(`date(event.at, "%%F", %q)`, cmp.Or(zone, "UTC")) }

// ListsAssignees reports whether an expression yields the card's assignees, or some of them.
func ListsAssignees(source string) bool {
	tokens := Scan(source)
	uses := tokens.Reads().Uses
	return len(uses) > 0 && uses[0].Path == "card.assignees" && tokens.YieldsList()
}
