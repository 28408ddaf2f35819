// Package placeholder finds the ${…} in a text, and fills in those of a bot's URL. It evaluates nothing.
package placeholder

import (
	"encoding/json"
	"errors"
	"strings"
)

// QuoteInJSON says how to correct a text for which UnquotedInJSON is true.
const QuoteInJSON = `is not valid JSON: put quotes around each expression, as in {"labels": "${json(card.labels)}"}. With json(), the value keeps its type`

// UnquotedInJSON reports whether the first error in a JSON text is a placeholder outside a string.
func UnquotedInJSON(text string) bool {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	return ok && syntax.Offset > 0 && strings.HasPrefix(text[syntax.Offset-1:], "${")
}

// End returns the index of the } that ends the expression at from, or -1. It
// skips CEL strings and comments.
func End(s string, from int) int {
	depth := 0
	for i := from; i < len(s); i++ {
		switch c := s[i]; {
		case c == '{':
			depth++
		case c == '}' && depth == 0:
			return i
		case c == '}':
			depth--
		case c == '/' && strings.HasPrefix(s[i:], "//"):
			end := strings.IndexByte(s[i:], '\n')
			if end < 0 {
				return -1
			}
			i += end
		case c == '"' || c == '\'':
			raw := i > from && (s[i-1] == 'r' || s[i-1] == 'R')
			i = textEnd(s, i, raw)
		}
	}
	return -1
}

// textEnd returns the index of the last quote of the CEL string that begins at i.
func textEnd(s string, i int, raw bool) int {
	quote := s[i : i+1]
	if three := strings.Repeat(quote, 3); strings.HasPrefix(s[i:], three) {
		quote = three
	}
	for i += len(quote); i < len(s); i++ {
		switch {
		case s[i] == '\\' && !raw:
			i++
		case strings.HasPrefix(s[i:], quote):
			return i + len(quote) - 1
		}
	}
	return i
}
