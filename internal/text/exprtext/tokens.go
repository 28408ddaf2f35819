package exprtext

import (
	"slices"
	"strconv"
	"strings"
)

// TokenKind is the lexical class of a token.
type TokenKind int

// The kinds of tokens.
const (
	Symbol TokenKind = iota // an operator, including `in`, a bracket or a separator
	Name
	String
	Number
)

// Token is a word of an expression.
type Token struct {
	Kind TokenKind
	// Text is the token as it was written. A string has its quotation marks.
	Text string
}

// Value returns the content of a String token.
func (t Token) Value() string {
	text := strings.TrimLeft(t.Text, "rRbB")
	raw := strings.ContainsAny(t.Text[:len(t.Text)-len(text)], "rR")
	quote := quoteAt(text, 0)
	text = strings.TrimSuffix(text[len(quote):], quote)
	if raw {
		return text
	}
	var value strings.Builder
	for {
		plain, escaped, _ := strings.Cut(text, `\`)
		value.WriteString(plain)
		if escaped == "" {
			return value.String()
		}
		r, _, rest, err := strconv.UnquoteChar(text[len(plain):], 0)
		if err != nil { // an escaped quotation mark or question mark
			r = rune(escaped[0])
			rest = escaped[1:]
		}
		value.WriteRune(r)
		text = rest
	}
}

func (t Token) is(texts ...string) bool { return slices.Contains(texts, t.Text) }

// endsOperand reports whether a dot or a bracket after the token continues an operand.
func (t Token) endsOperand() bool { return t.Kind != Symbol || t.nesting() < 0 }

// nesting is 1 for an opening bracket, -1 for a closing one, and otherwise 0.
func (t Token) nesting() int {
	switch t.Text {
	case "(", "[", "{":
		return 1
	case ")", "]", "}":
		return -1
	}
	return 0
}

// Tokens is an expression without its spaces and comments.
type Tokens []Token

// Scan splits an expression into tokens. It accepts any text, because only the compiler reports errors.
func Scan(source string) (tokens Tokens) {
	for source != "" {
		switch {
		case source[0] <= ' ':
			source = source[1:]
		case strings.HasPrefix(source, "//"):
			_, source, _ = strings.Cut(source, "\n")
		default:
			token := firstToken(source)
			tokens = append(tokens, token)
			source = source[len(token.Text):]
		}
	}
	return tokens
}

func firstToken(s string) Token {
	word := s[:wordEnd(s, 0)]
	rest := s[len(word):]
	quoteFollows := strings.HasPrefix(rest, `"`) || strings.HasPrefix(rest, "'")
	switch {
	case quoteFollows && strings.Trim(word, "rRbB") == "":
		end := textEnd(s, len(word), strings.ContainsAny(word, "rR"))
		return Token{String, s[:min(end+1, len(s))]}
	case s[0] == '`': // a field whose name is no identifier
		return Token{Name, s[:min(textEnd(s, 0, true)+1, len(s))]}
	case digitAt(s, 0), s[0] == '.' && digitAt(s, 1):
		return Token{Number, s[:numberEnd(s)]}
	case word == "in":
		return Token{Symbol, word}
	case word != "":
		return Token{Name, word}
	}
	switch pair := s[:min(2, len(s))]; pair {
	case "&&", "||", "==", "!=", "<=", ">=":
		return Token{Symbol, pair}
	}
	return Token{Symbol, s[:1]}
}

func digitAt(s string, i int) bool { return i < len(s) && s[i] >= '0' && s[i] <= '9' }

func wordEnd(s string, from int) int {
	const wordBytes = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	for from < len(s) && strings.IndexByte(wordBytes, s[from]) >= 0 {
		from++
	}
	return from
}

// numberEnd returns the length of the number with which s begins, with its fraction and exponent.
func numberEnd(s string) int {
	end := wordEnd(s, 0)
	if digitAt(s, end+1) && s[end] == '.' {
		end = wordEnd(s, end+1)
	}
	if digitAt(s, end+1) && slices.Contains([]string{"e+", "e-", "E+", "E-"}, s[end-1:end+1]) {
		end = wordEnd(s, end+1)
	}
	return end
}

// String returns the source of an equivalent expression.
func (ts Tokens) String() string {
	var out strings.Builder
	for i, t := range ts {
		if t.is("in") || ts.at(i-1).is("in") {
			out.WriteByte(' ')
		}
		out.WriteString(t.Text)
	}
	return out.String()
}

// at returns a token, or an empty Symbol beyond either end.
func (ts Tokens) at(i int) Token {
	if i < 0 || i >= len(ts) {
		return Token{}
	}
	return ts[i]
}

// lastGroup returns the index of the bracket that the last token closes, or -1.
func (ts Tokens) lastGroup() int {
	if ts.at(len(ts)-1).nesting() >= 0 {
		return -1
	}
	depth := 0
	for i, t := range slices.Backward(ts) {
		if depth += t.nesting(); depth == 0 {
			return i
		}
	}
	return -1
}
