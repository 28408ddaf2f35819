package exprtext

import (
	"slices"
	"strings"
)

// Path is a variable with the fields that an expression selects, such as event.before.labels.
type Path string

// Within reports whether the path is one of the others, or a field of one.
func (p Path) Within(others ...Path) bool {
	return slices.ContainsFunc(others, func(other Path) bool {
		rest, found := strings.CutPrefix(string(p), string(other))
		return found && (rest == "" || rest[0] == '.')
	})
}

// Use is one place where an expression reads a variable.
type Use struct {
	Path Path
	// Call is the function whose receiver is the value, or whose first argument begins with the value.
	Call string
	// Arguments follow the opening parenthesis of Call up to the first closing one, if the value is the receiver.
	Arguments Tokens
	// Left and Right are the symbols beside the value, such as "!" or "<=".
	Left, Right string
}

// Reads is what an expression uses, in the order of its source.
type Reads struct {
	// Uses omits the variables that macros such as exists declare.
	Uses []Use
	// Functions includes methods and macros.
	Functions []string
}

// Any reports whether the expression reads one of the paths, or a field of one.
func (r Reads) Any(paths ...Path) bool {
	return slices.ContainsFunc(r.Uses, func(u Use) bool { return u.Path.Within(paths...) })
}

// UsesOf returns the uses of the paths and of their fields in an expression.
func UsesOf(source string, paths ...Path) []Use {
	lastNameOccurs := func(p Path) bool {
		return strings.Contains(source, string(p[strings.LastIndexByte(string(p), '.')+1:]))
	}
	if !slices.ContainsFunc(paths, lastNameOccurs) {
		return nil // the usual case needs no scan
	}
	return slices.DeleteFunc(Scan(source).Reads().Uses, func(u Use) bool { return !u.Path.Within(paths...) })
}

// ReadsAny reports whether an expression reads one of the paths, or a field of one.
func ReadsAny(source string, paths ...Path) bool { return len(UsesOf(source, paths...)) > 0 }

// Reads returns the variables and functions that the expression uses.
func (ts Tokens) Reads() (r Reads) {
	var declared []string // for each open bracket, the variable that it declares, or ""
	for i, t := range ts {
		switch {
		case t.nesting() > 0:
			declared = append(declared, ts.declaredAt(i))
		case t.nesting() < 0:
			declared = declared[:max(len(declared)-1, 0)]
		case t.Kind != Name, t.is("true", "false", "null"):
		case ts.at(i + 1).is("("):
			r.Functions = append(r.Functions, t.Text)
		case ts.at(i-1).is(".") && ts.at(i-2).endsOperand(): // a field
		case ts.at(i - 1).is("."), !slices.Contains(declared, t.Text): // a leading dot names a global variable
			r.Uses = append(r.Uses, ts.useAt(i))
		}
	}
	return r
}

// declaredAt returns the variable of the macro whose arguments begin at a bracket; "" if there is no such macro.
func (ts Tokens) declaredAt(bracket int) string {
	if ts[bracket].is("(") && ts.at(bracket-1).is("all", "exists", "exists_one", "filter", "map") {
		return ts.at(bracket + 1).Text
	}
	return ""
}

// useAt returns the use that begins with the name of a variable.
func (ts Tokens) useAt(name int) Use {
	names := []string{ts[name].Text}
	left := name - 1
	right := name + 1
	if ts.at(left).is(".") {
		left--
	}
	var use Use
	for {
		selects := ts.at(right).is(".") && ts.at(right+1).Kind == Name
		isArgument := ts.at(left).is("(") && ts.at(left-1).Kind == Name
		switch {
		case selects && !ts.at(right+2).is("("):
			names = append(names, strings.Trim(ts[right+1].Text, "`"))
			right += 2
			continue
		case selects:
			use.Call = ts[right+1].Text
			use.Arguments = ts[right+3:]
			if end := slices.Index(use.Arguments, Token{Symbol, ")"}); end >= 0 {
				use.Arguments = use.Arguments[:end]
			}
		case isArgument:
			use.Call = ts[left-1].Text
		case ts.at(left).is("(") && ts.at(right).is(")"):
			left--
			right++
			continue
		}
		use.Path = Path(strings.Join(names, "."))
		use.Left = ts.at(left).Text
		use.Right = ts.at(right).Text
		return use
	}
}

// Selects reports whether the expression selects one of the fields from anything with a name. Unlike Reads, it also
// finds comment.body in event.data.items[0].comment.body.
func (ts Tokens) Selects(name string, fields ...string) bool {
	named := false
	for i, t := range ts {
		if named && t.is(".") && ts.at(i+1).is(fields...) {
			return true
		}
		named = t.is(name) || (named && t.is(")"))
	}
	return false
}

// YieldsList reports whether the expression yields a list, as far as its text shows. The last operand decides,
// because both sides of + and both branches of ?: have one type.
func (ts Tokens) YieldsList() bool {
	open := ts.lastGroup()
	switch {
	case open < 0:
		return ts.endsInField("labels", "ungrouped_labels", "assignees", "added", "removed")
	case ts.at(open - 1).is("in"):
		return false
	case !ts.at(open - 1).endsOperand(): // a literal, or parentheses
		return ts[open].is("[") || (ts[open].is("(") && ts[open+1:len(ts)-1].YieldsList())
	case ts[open].is("("):
		return ts[:open].endsInField("map", "filter", "split")
	}
	// An index selects an entry of a literal, and all entries have one type.
	literal := ts[:open].lastGroup()
	return literal >= 0 && ts[literal].is("[", "{") && ts[literal+1:open-1].YieldsList()
}

func (ts Tokens) endsInField(names ...string) bool {
	return ts.at(len(ts)-2).is(".") && ts.at(len(ts)-1).is(names...)
}
