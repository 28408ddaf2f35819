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

// ListsAssignees reports whether an expression yields the card's assignees, or some of them.
func ListsAssignees(source string) bool {
	tokens := Scan(source)
	uses := tokens.Reads().Uses
	return len(uses) > 0 && uses[0].Path == "card.assignees" && tokens.YieldsList()
}

// MentionsAssignees reports whether a text has such an expression after an @.
func MentionsAssignees(text string) bool {
	return slices.ContainsFunc(All(text), func(source string) bool { return strings.Contains(text, "@${"+source+"}") && ListsAssignees(source) })
}

// DisplayNamePaths are the variables that change when an application renames something. Only ${…} has them.
var DisplayNamePaths = []Path{"card.display_name", "card.assignee_names", "card.author_name", "card.label_names", "card.board_title", "actor.display_name"}
