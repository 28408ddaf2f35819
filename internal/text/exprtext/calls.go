package exprtext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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

// CalendarMethods are the methods of a time whose result depends on the zone.
var CalendarMethods = []string{"getFullYear", "getMonth", "getDate", "getDayOfMonth", "getDayOfWeek", "getDayOfYear", "getHours", "getMinutes"}

// MayReadLocalTime is a quick test that holds wherever ReadsLocalTime does. It also takes a text with expressions.
func MayReadLocalTime(source string) bool {
	return strings.Contains(source, "date") || strings.Contains(source, "get")
}

// ReadsLocalTime reports whether an expression calls date or one of CalendarMethods without a zone.
func ReadsLocalTime(source string) bool {
	if !MayReadLocalTime(source) {
		return false
	}
	tokens := Scan(source)
	completesDate := func(t Token) bool { return t.Kind == String && CompletesDate(t.Value()) }
	lacksZone := func(args []Tokens) bool { return len(args) == 2 && !slices.ContainsFunc(args[0], completesDate) }
	return slices.ContainsFunc(tokens.Calls("date"), lacksZone) || slices.ContainsFunc(CalendarMethods, func(method string) bool {
		return slices.ContainsFunc(tokens.Calls(method), func(args []Tokens) bool { return len(args) == 0 })
	})
}

// CompletesDate reports whether a string turns a date into a time in UTC, as in timestamp(card.due + "T00:00:00Z").
// Such a time stands for its date, which another zone would shift.
func CompletesDate(text string) bool {
	clock := strings.TrimPrefix(text, "%F")
	return len(clock) == len("T00:00:00Z") && strings.HasPrefix(clock, "T") && strings.HasSuffix(clock, "Z")
}

// ListsAssignees reports whether an expression yields the card's assignees, or some of them.
func ListsAssignees(source string) bool {
	tokens := Scan(source)
	uses := tokens.Reads().Uses
	return len(uses) > 0 && uses[0].Path == "card.assignees" && tokens.YieldsList()
}
