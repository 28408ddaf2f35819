package redact

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// longToken matches a word with the slashes and dots around it, which make it a part of a path or a URL.
	longToken = lazyregexp.MustCompile(`[\w/.+%-]{19,}\w`)
	digitRun  = lazyregexp.MustCompile(`\d+`)
)

// keyDigitRuns is how many separate numbers a generated key has, and a name has not.
const keyDigitRuns = 3

// Prose is Secrets for a text that is published. It also masks a word that looks like a generated key: long, in
// mixed case, and with digits throughout. Paths, URLs and the hashes of commits stay.
func Prose(text string) string {
	return longToken.ReplaceAllStringFunc(Secrets(Controls(text)), func(word string) string {
		if !strings.ContainsAny(word, "/.") && isGenerated(word) {
			return Mask
		}
		return word
	})
}

// isGenerated reports whether a long word is in mixed case, and has digits throughout.
func isGenerated(word string) bool {
	mixed := word != strings.ToLower(word) && word != strings.ToUpper(word)
	return mixed && len(digitRun.FindAllString(word, keyDigitRuns)) >= keyDigitRuns && isRandom(word)
}
