package convert

import (
	"maps"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// facts has the strings of a workflow's expressions that are known without running it, by their names in lower case.
type facts map[string]string

var placeholder = lazyregexp.MustCompile(`(?s)\$\{\{.*?\}\}`)

func hasExpression(text string) bool { return strings.Contains(text, "${{") }

// bare returns an expression without the ${{ }} around it, in lower case. Workflows ignore case, also in comparisons.
func bare(text string) string {
	text = strings.TrimSpace(text)
	if inner, wrapped := strings.CutPrefix(text, "${{"); wrapped {
		text = strings.TrimSuffix(inner, "}}")
	}
	return strings.ToLower(strings.TrimSpace(text))
}

func factsOf(repository string) facts {
	owner, name, _ := strings.Cut(repository, "/")
	return facts{
		"github.repository":                 repository,
		"github.repository_owner":           owner,
		"github.event.repository.full_name": repository,
		"github.event.repository.name":      name,
	}
}

// withEnv adds the variables of mappings. Later ones take precedence.
func (f facts) withEnv(levels ...*node) facts {
	with := maps.Clone(f)
	for _, env := range levels {
		if env.isScalar() && !env.isEmpty() { // an expression, which may set any variable
			with = maps.Clone(f)
		}
		for _, field := range env.fields() {
			with["env."+strings.ToLower(field.key)] = f.substitute(field.text())
		}
	}
	return with
}

func (f facts) lookUp(name string) (value string, ok bool) {
	if rest, isGitea := strings.CutPrefix(name, "gitea."); isGitea {
		name = "github." + rest
	}
	value, ok = f[name]
	return value, ok
}

// substitute replaces each ${{ name }} whose value is known, while the result stays small.
func (f facts) substitute(text string) string {
	bytesLeft := 8 << 10
	return placeholder.ReplaceAllStringFunc(text, func(expression string) string {
		value, ok := f.lookUp(bare(expression))
		bytesLeft -= len(value)
		if !ok || bytesLeft < 0 {
			return expression
		}
		return value
	})
}

// undecided is the result of a test that depends on the run.
var undecided = term("?")

// decide evaluates an `if`. Unless the result is always or never, it depends on the run.
func (f facts) decide(text string) condition {
	const lengthMax = 2000
	text = bare(text)
	if len(text) > lengthMax || strings.ContainsAny(text, `\{`) { // the scanner is CEL's, which reads those differently
		return undecided
	}
	return f.evaluate(exprsource.Of(text))
}

func (f facts) evaluate(e exprsource.Expr) condition {
	e = e.Unwrapped()
	switch {
	case e.Has("||"):
		return anyOf(each(e.Split("||"), f.evaluate)...)
	case e.Has("&&"):
		return allOf(each(e.Split("&&"), f.evaluate)...)
	case e.Has("=="):
		return f.equal(e.Split("=="))
	case e.Has("!="):
		return not(f.equal(e.Split("!=")))
	case e.Is(0, "!"):
		return not(f.evaluate(e.Slice(1, len(e.Tokens))))
	}
	switch e.String() {
	case "true", "always()", "success()":
		return always
	case "false", "failure()", "cancelled()":
		return never
	}
	return undecided
}

func (f facts) equal(operands []exprsource.Expr) condition {
	if len(operands) != 2 {
		return undecided
	}
	left, knowsLeft := f.operand(operands[0])
	right, knowsRight := f.operand(operands[1])
	if !knowsLeft || !knowsRight {
		return undecided
	}
	return constant(strings.EqualFold(left, right))
}

func (f facts) operand(e exprsource.Expr) (value string, ok bool) {
	if len(e.Tokens) == 1 {
		return e.Literal(0)
	}
	return f.lookUp(e.String())
}
