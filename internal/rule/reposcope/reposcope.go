// Package reposcope finds the repositories to which a trigger's `when` restricts it. It ignores case, and assumes
// that any condition which it does not understand can hold.
package reposcope

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/parser"
	"github.com/bmatcuk/doublestar/v4"
)

// Scope is a set of repositories. The zero value has all.
type Scope struct{ patterns []pattern }

// pattern is a test of a repository's name.
type pattern struct {
	text string
	// matches takes a name in lower case. Each name that it accepts begins with prefix.
	matches func(repo string) bool
	prefix  string
	exact   bool
}

// newParser expands no macros, so that exists stays a call.
var newParser = sync.OnceValues(func() (*parser.Parser, error) { return parser.NewParser(parser.EnableOptionalSyntax(true)) })

// Of returns the repositories for whose cards an expression can be true.
func Of(when string) Scope {
	if !strings.Contains(when, "repo") {
		return Scope{} // parsing is slow
	}
	p, err := newParser()
	if err != nil {
		return Scope{}
	}
	parsed, faults := p.Parse(common.NewTextSource(when))
	if len(faults.GetErrors()) > 0 {
		return Scope{}
	}
	return Scope{bindings{}.required(parsed.Expr(), true)}
}

// Names returns the names and patterns as the expression has them; none if the scope has all repositories.
func (s Scope) Names() (names []string) {
	for _, p := range s.patterns {
		if !slices.Contains(names, p.text) {
			names = append(names, p.text)
		}
	}
	return names
}

// Includes reports whether the scope has a repository. For OWNER/*, it reports whether it may have one of that owner.
func (s Scope) Includes(repo string) bool {
	repo, wildcard := strings.CutSuffix(strings.ToLower(repo), "*")
	return s.patterns == nil || slices.ContainsFunc(s.patterns, func(p pattern) bool {
		if !wildcard {
			return p.matches(repo)
		}
		return strings.HasPrefix(p.prefix, repo) || (!p.exact && strings.HasPrefix(repo, p.prefix))
	})
}

// bindings has the list over which the variable of an exists ranges.
type bindings map[string]ast.Expr

// required returns patterns of which the repository must match one, so that e has the wanted value; nil if there are none.
func (b bindings) required(e ast.Expr, want bool) []pattern {
	name, args := callOf(e)
	switch name {
	case operators.LogicalNot:
		return b.required(args[0], !want)
	case operators.LogicalAnd, operators.LogicalOr:
		if both := want == (name == operators.LogicalAnd); both {
			return narrower(b.required(args[0], want), b.required(args[1], want))
		}
		return union(b.required(args[0], want), b.required(args[1], want))
	case operators.Conditional:
		return b.ofConditional(args, want)
	case operators.NotEquals:
		name = operators.Equals
		want = !want
	}
	switch {
	case !want:
	case name == operators.Exists && len(args) == 3:
		return bindings{args[1].AsIdent(): args[0]}.required(args[2], true)
	case len(args) != 2:
	case isRepository(args[0]):
		return patternsOf(name, b.texts(args[1]))
	case name == operators.Equals && isRepository(args[1]):
		return patternsOf(name, b.texts(args[0]))
	}
	return nil
}

func (b bindings) ofConditional(args []ast.Expr, want bool) []pattern {
	then := narrower(b.required(args[0], true), b.required(args[1], want))
	otherwise := narrower(b.required(args[0], false), b.required(args[2], want))
	switch never := types.Bool(!want); {
	case args[1].AsLiteral() == never:
		return otherwise
	case args[2].AsLiteral() == never:
		return then
	}
	return union(then, otherwise)
}

// narrower returns one of two requirements that both apply, and prefers names to patterns.
func narrower(a, b []pattern) []pattern {
	if a == nil || (b != nil && !a[0].exact) {
		return b
	}
	return a
}

func union(a, b []pattern) []pattern {
	if a == nil || b == nil {
		return nil
	}
	return slices.Concat(a, b)
}

// callOf returns the function that e calls, and its arguments, beginning with the receiver.
func callOf(e ast.Expr) (name string, args []ast.Expr) {
	call := e.AsCall()
	if call.IsMemberFunction() {
		args = append(args, call.Target())
	}
	return call.FunctionName(), append(args, call.Args()...)
}

// unwrapped returns e without the calls that change at most the case of a repository's name.
func unwrapped(e ast.Expr) ast.Expr {
	name, args := callOf(e)
	keepsName := len(args) == 1 && slices.Contains([]string{"fold", "lowerAscii", "upperAscii", "string"}, name)
	emptyDefault := name == "orValue" && len(args) == 2 && args[1].AsLiteral() == types.String("")
	if keepsName || emptyDefault {
		return unwrapped(args[0])
	}
	return e
}

func isRepository(e ast.Expr) bool { return pathOf(unwrapped(e)) == "card.external.repo" }

func pathOf(e ast.Expr) string {
	if e.Kind() == ast.SelectKind {
		return pathOf(e.AsSelect().Operand()) + "." + e.AsSelect().FieldName()
	}
	if name, args := callOf(e); name == operators.OptSelect {
		field, _ := args[1].AsLiteral().(types.String)
		return pathOf(args[0]) + "." + string(field)
	}
	return e.AsIdent()
}

// texts returns the strings of a literal, a list or a map's keys; nil if one of them is computed.
func (b bindings) texts(e ast.Expr) (texts []string) {
	e = unwrapped(e)
	if text, ok := e.AsLiteral().(types.String); ok {
		return []string{string(text)}
	}
	if list := b[e.AsIdent()]; list != nil {
		return bindings{}.texts(list)
	}
	elements := slices.Clone(e.AsList().Elements())
	for _, entry := range e.AsMap().Entries() {
		elements = append(elements, entry.AsMapEntry().Key())
	}
	for _, element := range elements {
		some := b.texts(element)
		if some == nil {
			return nil
		}
		texts = append(texts, some...)
	}
	return texts
}

// patternsOf returns nil if the function is unknown, or accepts a local card, which has no repository.
func patternsOf(function string, texts []string) (patterns []pattern) {
	for _, text := range texts {
		p := newPattern(function, text)
		if p.matches == nil || p.matches("") {
			return nil
		}
		patterns = append(patterns, p)
	}
	return patterns
}

func newPattern(function, text string) pattern {
	p, lower := pattern{text: text}, strings.ToLower(text)
	switch function {
	case operators.Equals, operators.In:
		p.prefix = lower
		p.exact = true
		p.matches = func(repo string) bool { return repo == lower }
	case "startsWith":
		p.prefix = lower
		p.matches = func(repo string) bool { return strings.HasPrefix(repo, lower) }
	case "endsWith":
		p.matches = func(repo string) bool { return strings.HasSuffix(repo, lower) }
	case "contains":
		p.matches = func(repo string) bool { return strings.Contains(repo, lower) }
	case "glob":
		if owner, _ := doublestar.SplitPattern(lower); owner != "." {
			p.prefix = owner + "/"
		}
		p.matches = func(repo string) bool { return doublestar.MatchUnvalidated(lower, repo) }
	case "matches":
		if form, err := regexp.Compile("(?i)" + text); err == nil {
			p.matches = form.MatchString
		}
	}
	return p
}
