// Package redact defines what is secret. It masks secrets in text that is stored or shown, and
// recognizes them in settings, where they don't belong.
package redact

import (
	"regexp"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// maxBytes is how much of a text is kept.
const maxBytes = 200

// word matches long words of the characters that tokens have.
var word = regexp.MustCompile(`[A-Za-z0-9+/=_.~-]{16,}`)

// isToken reports whether a word may be a secret.
func isToken(word string) bool { return len(word) >= 32 || strings.ContainsAny(word, "0123456789") }

// Line returns a text as one short line without control characters, and with *** for the
// secrets and for what looks like one.
func Line(text string, secrets ...string) string {
	text = Secrets(OneLine(text), secrets...)
	text = word.ReplaceAllStringFunc(text, func(word string) string {
		if isToken(word) {
			return Mask
		}
		return word
	})
	return tracker.Clip(text, maxBytes)
}
