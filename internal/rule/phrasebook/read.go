package phrasebook

import (
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/text/exprsource"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Read finds the phrases among the operands of an expression's &&. An expression with a comment is only code, because
// writing it again would lose the comment.
func Read(source string, scope Scope) (w When) {
	whole := exprsource.Of(source)
	if whole.HasComment {
		return When{Code: source}
	}
	operands := whole.Conjuncts()
	var code []exprsource.Expr
	from := 0 // the index of the first operand's first token
	for len(operands) > 0 {
		// A phrase has one operand or two. The longer one wins.
		term, found, n := Term{}, false, min(len(operands), 2)
		end := from + len(operands[0].Tokens)
		if n == 2 {
			term, found = readTerm(whole.Slice(from, end+1+len(operands[1].Tokens)), scope)
		}
		if found {
			end += 1 + len(operands[1].Tokens)
		} else {
			n = 1
			term, found = readTerm(operands[0], scope)
		}
		if found {
			w.Terms = append(w.Terms, term)
		} else {
			code = append(code, operands[0])
		}
		operands = operands[n:]
		from = end + 1
	}
	if len(w.Terms) == 0 {
		return When{Code: source}
	}
	w.Code = joinCode(code)
	return w
}

// ReadOperand returns the term that one operand of an expression's && belongs to, or else that operand as code.
func ReadOperand(source, operand string, scope Scope) When {
	operands := exprsource.Of(source).Conjuncts()
	for i := 1; i < len(operands); i++ {
		first, second := operands[i-1].String(), operands[i].String()
		if first != operand && second != operand {
			continue
		}
		if term, found := readTerm(exprsource.Of(first+" && "+second), scope); found {
			return When{Terms: []Term{term}}
		}
	}
	return Read(operand, scope)
}

func joinCode(operands []exprsource.Expr) string {
	if len(operands) == 1 && operands[0].Unwrapped().Has("||", "?") {
		return operands[0].Unwrapped().String()
	}
	var sources []string
	for _, operand := range operands {
		sources = append(sources, operand.String())
	}
	return strings.Join(sources, " && ")
}

// pattern is one way to write a phrase or its negation.
type pattern struct {
	*Phrase
	tokens exprtext.Tokens
	not    bool
}

var patterns = sync.OnceValue(func() (all []pattern) {
	for i := range table {
		p := &table[i]
		all = append(all, pattern{p, exprtext.Scan(p.source), false}, pattern{p, exprtext.Scan(p.simpler), false}, pattern{p, exprtext.Scan(p.negation), true})
	}
	return slices.DeleteFunc(all, func(p pattern) bool { return len(p.tokens) == 0 })
})

func readTerm(e exprsource.Expr, scope Scope) (Term, bool) {
	e = e.Unwrapped()
	not := e.Is(0, "!") && !e.Has(binaryOperators...)
	if not {
		e = e.Slice(1, len(e.Tokens)).Unwrapped()
	}
	macro, test := cutLoop(e)
	alternatives := alternativesOf(test)
	for _, p := range patterns() {
		fitsCount := len(alternatives) == 1 || p.TakesList()
		if !scope.Allows(p.Phrase) || p.overFiles != macro || !fitsCount {
			continue
		}
		t := Term{ID: p.ID, Not: not != p.not}
		if !slices.ContainsFunc(alternatives, func(a exprsource.Expr) bool { return !t.fillAlternative(p, a) }) {
			return t, true
		}
	}
	return Term{}, false
}

// alternativesOf returns the operands of ||. A list of repositories has one comparison for each entry.
func alternativesOf(e exprsource.Expr) (alternatives []exprsource.Expr) {
	sides := e.Split("in")
	if len(sides) != 2 || sides[0].Tokens.String() != repository {
		return e.Split("||")
	}
	list := sides[1]
	last := len(list.Tokens) - 1
	if !list.Is(0, "[") || list.Closing(0) != last {
		return e.Split("||")
	}
	if list.Is(last-1, ",") {
		last--
	}
	for _, entry := range list.Slice(1, last).Split(",") {
		alternatives = append(alternatives, exprsource.Of(repository+" == "+entry.String()))
	}
	return alternatives
}

// fillAlternative is fill for either form of a phrase. A value has the form in which the editor would write it again.
func (t *Term) fillAlternative(p pattern, e exprsource.Expr) bool {
	if !p.TakesWildcards() {
		return t.fill(p.tokens, e)
	}
	globs := e.Is(0, "glob")
	if globs {
		p.tokens = exprtext.Scan(p.wildcard)
	}
	return t.fill(p.tokens, e) && HasWildcard(t.Values[len(t.Values)-1]) == globs
}

// cutLoop returns the macro and the test of a loop over the changed paths. Any other expression is its own test.
func cutLoop(e exprsource.Expr) (macro string, test exprsource.Expr) {
	const macroAt = 6          // it follows the three names of the list, each with a dot
	const testAt = macroAt + 4 // it follows the macro, a parenthesis, the variable and a comma
	last := len(e.Tokens) - 1
	if last <= testAt || e.Tokens[:macroAt].String() != string(exprtext.PullFiles)+"." {
		return "", e
	}
	if e.Tokens[macroAt+1:testAt].String() != "(f," || e.Closing(macroAt+1) != last {
		return "", e
	}
	return e.Tokens[macroAt].Text, e.Slice(testAt, last)
}

// fill reports whether an expression has the tokens of a pattern, and gives the term what stands in its holes.
func (t *Term) fill(pattern exprtext.Tokens, e exprsource.Expr) bool {
	i := 0
	for _, wanted := range pattern {
		value, isString := e.Literal(i)
		folds := wanted.Text == "TEXT" && e.Is(i, "fold") && e.Is(i+1, "(") && e.Is(i+3, ")")
		if folds {
			value, isString = e.Literal(i + 2)
			i += 3
		}
		var fits bool
		switch wanted.Text {
		case "TEXT", "NAME", "FOLDED":
			// A value that a form would change is no phrase, and neither is one that never equals a folded text.
			canMatch := wanted.Text == "NAME" || folds || tracker.Fold(value) == value
			fits = value != "" && value == Clean(value) && canMatch
			t.Values = append(t.Values, value)
		case "HOURS":
			days, err := ParseDays(value)
			fits = err == nil && strings.HasSuffix(value, "h")
			t.Days = days
		case "LINES":
			lines, err := ParseLines(e.Slice(i, len(e.Tokens)).String())
			fits = err == nil
			t.Lines = lines
		case "ZONE":
			fits = value != "" && (t.Zone == "" || t.Zone == value)
			t.Zone = value
		default:
			sameString := isString && wanted.Kind == exprtext.String && value == wanted.Value()
			fits = sameString || e.Is(i, wanted.Text)
		}
		if !fits {
			return false
		}
		i++
	}
	return i == len(e.Tokens)
}
