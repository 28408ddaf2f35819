package redact

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// wrappedMinBytes is the length from which programs spread a value over several lines.
const wrappedMinBytes = 58

var base64Word = lazyregexp.MustCompile(`[A-Za-z0-9+/]{16,}=*`)

// findEncoded calls found with the position of each word of base64 that reveals a known value, or a part of a long
// one. Each line of wrapped base64 is recognized by itself, because output is also masked line by line.
func findEncoded(text string, known []string, found func(from, to int)) {
	if len(known) == 0 {
		return
	}
	isPart := func(word string) bool {
		return slices.ContainsFunc(known, func(value string) bool {
			isKey := len(value) >= wrappedMinBytes && strings.Contains(value, word)
			return isKey && !strings.ContainsAny(value, " :") // a URL or a document also has parts that are public
		})
	}
	for from, to := range wordsOf(text, 16, base64Bytes) {
		word := text[from:to]
		raw, _ := base64.RawStdEncoding.DecodeString(word) // a word that was cut still gives its beginning
		decoded := string(raw)
		hasValue := slices.ContainsFunc(known, func(value string) bool { return len(value) >= knownMinBytes && strings.Contains(decoded, value) })
		words := base64Word.FindAllString(strings.ReplaceAll(decoded, `\n`, "\n"), -1)
		if hasValue || isPart(word) || slices.ContainsFunc(words, isPart) {
			found(from, len(text)-len(strings.TrimLeft(text[to:], "=")))
		}
	}
}
