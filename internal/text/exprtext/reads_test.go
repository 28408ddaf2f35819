package exprtext

import (
	"slices"
	"strings"
	"testing"
	"unicode"

	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/parser"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

var (
	leaves = []string{
		"card ~ . ~ title", "( ~ event ~ ) . data", "((event).before).due", ".run.detail", "run . detail", "event.data.card.body", "event.data.`a-b`", "l", "total",
		`"event.data"`, `'it\'s card.due'`, `r"\"`, `"""a " card.url ' // b"""`, `"// \u00e9\n\\ é"`, "1", "1.5e-3", ".5", "0xe", "true", "null",
	}
	forms = []string{
		"@ ~ && ~ @", "@ || @", "!(@)", "@ in @", "@<=@", "@+@", "((@) ? (@) : @)", "[@, @]", "{@: @}", "(@)[@]", "(@).event.data", "size ~ (@)",
		"(@) ~ .contains(@)", "card.labels.exists(l, @)", "(@).map(run, @)", "has(card.due)",
	}
)

// source draws an expression. In a form, @ stands for an operand, and ~ for spaces or a comment.
func source(t *rapid.T, depth int) string {
	choices := leaves
	if depth > 0 {
		choices = slices.Concat(forms, forms, leaves)
	}
	var out strings.Builder
	for _, r := range rapid.SampledFrom(choices).Draw(t, "form") {
		switch r {
		case '@':
			out.WriteString(source(t, depth-1))
		case '~':
			out.WriteString(rapid.SampledFrom([]string{"", "\r\n\t", "// actor.id \"\n"}).Draw(t, "space"))
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}

// parts are the paths, functions and strings of an expression.
type parts struct{ paths, functions, texts []string }

// walk collects the parts of CEL's own tree, which was parsed without macros. fields is what is selected from e.
func (p *parts) walk(e ast.NavigableExpr, fields string, declared []string) {
	children := e.Children()
	switch e.Kind() {
	case ast.IdentKind:
		if !slices.Contains(declared, e.AsIdent()) {
			p.paths = append(p.paths, strings.TrimPrefix(e.AsIdent(), ".")+fields)
		}
	case ast.SelectKind:
		p.walk(children[0], "."+e.AsSelect().FieldName()+fields, declared)
		return
	case ast.LiteralKind:
		if text, ok := e.AsLiteral().Value().(string); ok {
			p.texts = append(p.texts, text)
		}
	case ast.CallKind:
		name := e.AsCall().FunctionName()
		if unicode.IsLetter(rune(name[0])) {
			p.functions = append(p.functions, name)
		}
		if name == "exists" || name == "map" {
			p.walk(children[0], "", declared)
			p.walk(children[2], "", append(slices.Clip(declared), children[1].AsIdent()))
			return
		}
	}
	for _, child := range children {
		p.walk(child, "", declared)
	}
}

func TestReadsAgreeWithTheTreeOfCEL(t *testing.T) {
	t.Parallel()
	cel, err := parser.NewParser(parser.EnableIdentEscapeSyntax(true))
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		written := source(t, 4)
		tokens := Scan(written)
		got := parts{functions: tokens.Reads().Functions}
		for _, use := range tokens.Reads().Uses {
			got.paths = append(got.paths, string(use.Path))
			require.True(t, ReadsAny(written, use.Path), written)
		}
		for _, token := range tokens {
			if token.Kind == String {
				got.texts = append(got.texts, token.Value())
			}
		}
		for _, text := range []string{written, tokens.String()} {
			tree, issues := cel.Parse(common.NewTextSource(text))
			require.Empty(t, issues.GetErrors(), text)
			var want parts
			want.walk(ast.NavigateAST(tree), "", nil)
			require.ElementsMatch(t, want.paths, got.paths, text)
			require.ElementsMatch(t, want.functions, got.functions, text)
			require.ElementsMatch(t, want.texts, got.texts, text)
		}
	})
}

// An invalid expression is scanned before the compiler rejects it.
func TestAnyTextCanBeScanned(t *testing.T) {
	t.Parallel()
	pieces := strings.Fields("a r 1 1e - . ( ) [ ] } ! && \" ''' \\ ` é .map(")
	var try func(text string, more int)
	try = func(text string, more int) {
		tokens := Scan(text)
		require.Equal(t, text, tokens.Assume(func(Tokens) bool { return false }).String())
		tokens.Reads()
		tokens.YieldsList()
		for _, token := range tokens {
			if token.Kind == String {
				token.Value()
			}
		}
		for i := 0; more > 0 && i < len(pieces); i++ {
			try(text+pieces[i], more-1)
		}
	}
	try("", 4)
}

func TestYieldsList(t *testing.T) {
	t.Parallel()
	for _, text := range []string{`card.labels`, `(event.added)`, `a ? [] : ["b"]`, `card.title.split(" ")`, `[["a"], ["b"]][n]`, `{"a": ["b"]}[k]`} {
		assert.True(t, Scan(text).YieldsList(), text)
	}
	for _, text := range []string{`card.title`, `"card.labels"`, `card.labels[0]`, `a in ["b"]`, `size(card.labels)`, `["a", "b"][n % 2]`, `{"a": "b"}[k]`} {
		assert.False(t, Scan(text).YieldsList(), text)
	}
}

func TestAssumeFavorsATrueResult(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`a && x == "||"`:            `a&&true`,
		`!(a || x) || !!x`:          `!(a||false)||!!true`,
		`!x == a`:                   `true`,
		`a && x ? b : c`:            `true`,
		`(a).f(x) && b in c`:        `true&&b in c`,
		`!a.exists(l, l && x) && b`: `!false&&b`,
	} {
		assert.Equal(t, want, Scan(text).Assume(func(test Tokens) bool { return test.Reads().Any("x") }).String(), text)
	}
}
