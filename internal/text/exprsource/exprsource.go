// Package exprsource splits and edits a CEL expression by its tokens, and keeps the text between them.
package exprsource

import (
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// Expr is a range of an expression's tokens.
type Expr struct {
	Tokens exprtext.Tokens
	// HasComment says that the whole source has a comment.
	HasComment bool

	source string
	// starts has the offset of each token in source.
	starts []int
}

// Of returns a whole expression. It accepts any text.
func Of(source string) Expr {
	e := Expr{Tokens: exprtext.Scan(source), source: source}
	rest := source
	skipGap := func() {
		for {
			rest = strings.TrimLeftFunc(rest, func(r rune) bool { return r <= ' ' })
			if !strings.HasPrefix(rest, "//") {
				return
			}
			e.HasComment = true
			_, rest, _ = strings.Cut(rest, "\n")
		}
	}
	for _, token := range e.Tokens {
		skipGap()
		e.starts = append(e.starts, len(source)-len(rest))
		rest = rest[len(token.Text):]
	}
	skipGap()
	return e
}

// Is reports whether there is a token at an index, and it is one of the texts.
func (e Expr) Is(i int, texts ...string) bool {
	return i >= 0 && i < len(e.Tokens) && slices.Contains(texts, e.Tokens[i].Text)
}

// Literal returns the value of the token at an index, if it is a string.
func (e Expr) Literal(i int) (value string, ok bool) {
	if i < 0 || i >= len(e.Tokens) || e.Tokens[i].Kind != exprtext.String {
		return "", false
	}
	return e.Tokens[i].Value(), true
}

// Slice returns the tokens from one index up to another.
func (e Expr) Slice(from, to int) Expr {
	e.Tokens = e.Tokens[from:to]
	e.starts = e.starts[from:to]
	return e
}

// String returns the tokens as they were written.
func (e Expr) String() string {
	if len(e.Tokens) == 0 {
		return ""
	}
	return e.source[e.starts[0]:e.end(len(e.Tokens)-1)]
}

func (e Expr) end(i int) int { return e.starts[i] + len(e.Tokens[i].Text) }

// Replace returns the whole source with a text in place of one token.
func (e Expr) Replace(i int, text string) string {
	return e.source[:e.starts[i]] + text + e.source[e.end(i):]
}

func (e Expr) nesting(i int) int {
	switch {
	case e.Is(i, "(", "[", "{"):
		return 1
	case e.Is(i, ")", "]", "}"):
		return -1
	}
	return 0
}

// Closing returns the index of the bracket that closes the one at an index, or -1.
func (e Expr) Closing(open int) int {
	depth := 0
	for i := open; i < len(e.Tokens) && e.nesting(open) > 0; i++ {
		if depth += e.nesting(i); depth == 0 {
			return i
		}
	}
	return -1
}

// Split returns the operands between the symbols that are outside all brackets. There is at least one.
func (e Expr) Split(symbols ...string) (operands []Expr) {
	depth, from := 0, 0
	for i := range e.Tokens {
		if depth += e.nesting(i); depth == 0 && e.Is(i, symbols...) {
			operands = append(operands, e.Slice(from, i))
			from = i + 1
		}
	}
	return append(operands, e.Slice(from, len(e.Tokens)))
}

// Conjuncts returns the operands that all have to be true. An expression that is no conjunction is its only one.
func (e Expr) Conjuncts() []Expr {
	if e.Has("||", "?") {
		return []Expr{e}
	}
	return e.Split("&&")
}

// Has reports whether one of the symbols is outside all brackets.
func (e Expr) Has(symbols ...string) bool { return len(e.Split(symbols...)) > 1 }

// Unwrapped returns the expression without a pair of parentheses around all of it.
func (e Expr) Unwrapped() Expr {
	if last := len(e.Tokens) - 1; e.Is(0, "(") && e.Closing(0) == last {
		return e.Slice(1, last)
	}
	return e
}

// Quote returns the CEL string with a value. CEL understands every escape that Go writes for valid UTF-8.
func Quote(value string) string { return strconv.Quote(strings.ToValidUTF8(value, "\uFFFD")) }

// And returns the conjunction of the expressions that are not blank.
func And(sources ...string) string {
	sources = slices.DeleteFunc(slices.Clone(sources), func(source string) bool { return strings.TrimSpace(source) == "" })
	if len(sources) == 1 {
		return sources[0]
	}
	for i, source := range sources {
		switch e := Of(source); {
		case e.HasComment:
			sources[i] = "(" + source + "\n)"
		case e.Has("||", "?"):
			sources[i] = "(" + e.String() + ")"
		default:
			sources[i] = e.String()
		}
	}
	return strings.Join(sources, " && ")
}
