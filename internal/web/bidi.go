package web

import (
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Each element that holds a user's text takes its direction from that text: see unicode-bidi in style.css. This
// file gives an element to right-to-left text that would have none, because it continues a sentence.

var quotation = lazyregexp.MustCompile(`“([^“”]*)”`)

func isRightToLeft(r rune) bool {
	return unicode.In(r, unicode.Hebrew, unicode.Arabic, unicode.Syriac, unicode.Thaana, unicode.Nko, unicode.Adlam)
}

// isolated wraps safe HTML in an element of its own, if it has right-to-left text.
func isolated[H ~string](html H) H {
	if !strings.ContainsFunc(string(html), isRightToLeft) {
		return html
	}
	return "<bdi>" + html + "</bdi>"
}

// isolateQuoted is isolated for an escaped text, and for each quotation in it.
func isolateQuoted(escaped string) string {
	if !strings.ContainsFunc(escaped, isRightToLeft) {
		return escaped
	}
	return isolated(quotation.ReplaceAllString(escaped, "“<bdi>$1</bdi>”"))
}
