// Package placeholder fills in the ${…} of a bot's URL, and finds misplaced ones in its body. It evaluates nothing.
package placeholder

import (
	"encoding/json"
	"errors"
	"strings"
)

// QuoteInJSON says how to correct a text for which UnquotedInJSON is true.
const QuoteInJSON = `put quotes around each expression, as in {"labels": "${json(card.labels)}"}. With json(), the value keeps its type`

// UnquotedInJSON reports whether the first error in a JSON text is a placeholder outside a string.
func UnquotedInJSON(text string) bool {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	return ok && syntax.Offset > 0 && strings.HasPrefix(text[syntax.Offset-1:], "${")
}
