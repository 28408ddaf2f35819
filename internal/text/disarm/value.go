package disarm

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	// inline matches a URL, which stays as it is, or a character with a meaning inside a line. An underscore
	// within a word has none.
	inline = lazyregexp.MustCompile(webURL.String() + "|[\\\\`*\\[\\]~|$]|\\b_+|_+\\b")
	// blockStart matches the marker of a heading, a quotation or a list.
	blockStart = lazyregexp.MustCompile(`(?m)^[ \t]*(\d*)(>|(?:#+|[-+=]+|\b[.)])(?:\s|$))`)
)

// Literal returns Markdown that shows a value as it is, wherever it is inserted. URLs remain links.
func Literal(s string) string {
	s = inline.ReplaceAllStringFunc(directives(s), func(m string) string {
		if webURL.MatchString(m) {
			return m
		}
		return `\` + strings.Join(strings.Split(m, ""), `\`)
	})
	return prose(blockStart.ReplaceAllStringFunc(s, func(m string) string {
		parts := blockStart.FindStringSubmatch(m)
		if parts[1] != "" && !strings.ContainsAny(parts[2], ".)") {
			return m
		}
		return parts[1] + `\` + parts[2]
	}))
}

// After is Markdown for a text that is inserted after other Markdown. Unless it begins a block of its own, what looks
// like code in it may be none, and is disarmed too.
func After(before, s string) string {
	if before == "" || strings.HasSuffix(before, "\n\n") && !strings.ContainsAny(before, "`~<$") {
		return Markdown(s)
	}
	return prose(directives(s))
}
