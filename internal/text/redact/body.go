package redact

import (
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// Binary stands for a body that is no text. Secrets in it could not be recognized.
	Binary = "(binary data)"

	// shapeReach is how far beyond a cut Body reads, to recognize a secret that begins before the cut.
	shapeReach = 1024
	// escapedMaxBytes is how long one byte of a known value can get when it is escaped.
	escapedMaxBytes = 12
	// keyMinBytes is the length of the shortest word that counts as a generated key.
	keyMinBytes = 20
)

var (
	// secretNames end the names of fields whose values are credentials.
	secretNames = []string{"token", "secret", "password", "passwd", "signature", "cookie", "apikey", "api_key", "api-key", "access_key", "secret_key", "private_key"}
	// namedValue matches what follows such a name in JSON, XML, a form or a header. A quoted value with spaces is a message.
	namedValue = lazyregexp.MustCompile(`^(?:["']?\s*[:=]\s*\[?["']([^\s"']{6,})["']|(?:[=>]|: ?)([^\s"'&<,;]{6,}))`)
	// errorCode matches a value such as "required" or "too_short", with which a service rejects the field.
	errorCode = lazyregexp.MustCompile(`(?i)^[a-z_. -]*(?:required|missing|invalid|blank|empty|expired|short|long|wrong|incorrect|mismatch)[a-z_. -]*$`)
)

// Body returns at most limit bytes from the beginning of an HTTP body, and reports whether there was more. The
// result is valid UTF-8 without control characters, except line feeds and tabs. Body masks what Secrets does,
// the values of fields such as "password", and words that look like generated keys. It masks before it cuts.
func Body[T string | []byte](body T, limit int, known ...string) (text string, cut bool) {
	if len(body) == 0 {
		return "", false
	}
	reach := shapeReach
	for _, value := range known {
		reach = max(reach, len(value)*escapedMaxBytes)
	}
	text = string(body[:min(len(body), limit+reach)])
	start := cutAt(text, limit)
	if strings.Contains(start, "\x00") || strings.HasPrefix(start, "\x1f\x8b") { // the latter begins gzip
		return Binary, false
	}
	text = strings.Map(printable, masked(start, locate(text, known, findApparent)))
	return cutAt(text, limit), len(body) > limit || len(text) > limit
}

// cutAt returns at most n bytes of a text, without a part of a character.
func cutAt(text string, n int) string {
	if len(text) <= n {
		return text
	}
	for least := max(0, n-utf8.UTFMax); n > least && !utf8.RuneStart(text[n]); {
		n--
	}
	return text[:n]
}

// printable drops a carriage return, and replaces any other control character.
func printable(r rune) rune {
	switch {
	case r >= ' ' && r <= '~', r == '\n', r == '\t', tracker.IsText(r):
		return r
	case r == '\r':
		return -1
	}
	return utf8.RuneError
}

// findApparent is find, and also finds generated keys and the values of fields with secretNames.
func findApparent(text, lower string, values []string, found func(from, to int)) {
	find(text, lower, values, found)
	for from, to := range wordsOf(text, keyMinBytes, keyBytes) {
		// A path has several short segments, and a key in base64 has few slashes.
		word := text[from:to]
		if isPath := strings.Count(word, "/")*10 > len(word); !isPath && isGenerated(word) {
			found(from, to)
		}
	}
	for _, name := range secretNames {
		findValue(lower, name, func(_, end int) {
			m := namedValue.FindStringSubmatch(text[end:])
			if m == nil {
				return
			}
			if value := m[1] + m[2]; !errorCode.MatchString(value) {
				from := end + strings.LastIndex(m[0], value)
				found(from, from+len(value))
			}
		})
	}
}
