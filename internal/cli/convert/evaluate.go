package convert

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// value is the result of a workflow's expression. The zero value depends on the run.
type value struct {
	kind valueKind
	// text is what the value becomes in a string.
	text string
}

type valueKind int

const (
	kindUnknown valueKind = iota
	kindString
	kindPlain // null, a boolean or a number
)

var null = value{kind: kindPlain}

func stringValue(text string) value { return value{kindString, text} }
func boolValue(holds bool) value    { return value{kindPlain, strconv.FormatBool(holds)} }

func (v value) isKnown() bool { return v.kind != kindUnknown }

// number converts a value, as a comparison of different types does.
func (v value) number() float64 {
	switch v {
	case null, stringValue(""), boolValue(false):
		return 0
	case boolValue(true):
		return 1
	}
	if number, err := strconv.ParseFloat(v.text, 64); err == nil {
		return number
	}
	return math.NaN()
}

func (v value) isTrue() bool {
	if v.kind == kindString {
		return v.text != ""
	}
	return v.number() != 0
}

func (v value) negated() value {
	if !v.isKnown() {
		return v
	}
	return boolValue(!v.isTrue())
}

// undecided is the result of a test that depends on the run.
var undecided = term("?")

// scan returns the tokens of an expression, with or without its ${{ }}. It returns none for one that it could misread.
func scan(text string) exprsource.Expr {
	const lengthMax = 2000
	text = unwrap(text)
	if len(text) > lengthMax || strings.ContainsAny(text, `\{`) { // the scanner is CEL's, which reads those differently
		text = ""
	}
	return exprsource.Of(text)
}

// decide evaluates an `if`. Unless the result is always or never, it depends on the run.
func (f facts) decide(e exprsource.Expr) condition {
	e = e.Unwrapped()
	switch {
	case e.Has("||"):
		return anyOf(each(e.Split("||"), f.decide)...)
	case e.Has("&&"):
		return allOf(each(e.Split("&&"), f.decide)...)
	case e.Is(0, "!") && !e.Has("==", "!="):
		return not(f.decide(e.Slice(1, len(e.Tokens))))
	}
	if v := f.evaluate(e); v.isKnown() {
		return constant(v.isTrue())
	}
	return undecided
}

var (
	stringLiteral = lazyregexp.MustCompile(`^'([^']|'')*'$`)
	plainLiteral  = lazyregexp.MustCompile(`^(true|false|-?\d+(\.\d+)?)$`)
)

func (f facts) evaluate(e exprsource.Expr) value {
	e = e.Unwrapped()
	text := e.String()
	switch {
	case e.Has("||"):
		return f.firstThatIs(true, e.Split("||"))
	case e.Has("&&"):
		return f.firstThatIs(false, e.Split("&&"))
	case e.Has("=="):
		return f.equal(e.Split("=="))
	case e.Has("!="):
		return f.equal(e.Split("!=")).negated()
	case e.Is(0, "!"):
		return f.evaluate(e.Slice(1, len(e.Tokens))).negated()
	case stringLiteral.MatchString(text):
		return stringValue(strings.ReplaceAll(text[1:len(text)-1], "''", "'"))
	case plainLiteral.MatchString(strings.ToLower(text)):
		return value{kindPlain, strings.ToLower(text)}
	case text == "null":
		return null
	}
	if function, args := asCall(e); function != "" {
		return f.call(function, args)
	}
	if v := f.lookUp(strings.ToLower(text)); !hasExpression(v.text) {
		return v
	}
	return value{}
}

// firstThatIs returns the operand that ends a chain of || or &&.
func (f facts) firstThatIs(truth bool, operands []exprsource.Expr) (v value) {
	for _, operand := range operands {
		if v = f.evaluate(operand); !v.isKnown() || v.isTrue() == truth {
			break
		}
	}
	return v
}

func (f facts) equal(operands []exprsource.Expr) value {
	left := f.evaluate(operands[0])
	right := f.evaluate(operands[1])
	switch {
	case len(operands) != 2, !left.isKnown(), !right.isKnown():
		return value{}
	case left.kind == kindString && right.kind == kindString:
		return boolValue(strings.EqualFold(left.text, right.text))
	}
	return boolValue(left.number() == right.number())
}

// asCall returns the name of a called function in lower case, and at least one argument; "" for another expression.
func asCall(e exprsource.Expr) (function string, args []exprsource.Expr) {
	last := len(e.Tokens) - 1
	if !e.Is(1, "(") || e.Closing(1) != last {
		return "", nil
	}
	return strings.ToLower(e.Tokens[0].Text), e.Slice(2, last).Split(",")
}

var searches = map[string]func(text, part string) bool{
	"contains": strings.Contains, "startswith": strings.HasPrefix, "endswith": strings.HasSuffix,
}

func (f facts) call(function string, args []exprsource.Expr) value {
	switch function {
	case "always", "success":
		return boolValue(true)
	case "failure", "cancelled":
		return boolValue(false)
	}
	search := searches[function]
	if search == nil || len(args) != 2 {
		return value{}
	}
	part := f.evaluate(args[1])
	if part.kind != kindString {
		return value{}
	}
	if inner, list := asCall(args[0]); function == "contains" && inner == "fromjson" {
		return listContains(f.evaluate(list[0]).text, part.text)
	}
	if whole := f.evaluate(args[0]); whole.kind == kindString {
		return boolValue(search(strings.ToLower(whole.text), strings.ToLower(part.text)))
	}
	return value{}
}

// listContains looks for an entry in a JSON list of strings.
func listContains(list, entry string) value {
	var entries []string
	if json.Unmarshal([]byte(list), &entries) != nil {
		return value{}
	}
	return boolValue(slices.ContainsFunc(entries, func(other string) bool { return strings.EqualFold(other, entry) }))
}
