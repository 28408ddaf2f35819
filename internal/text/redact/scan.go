package redact

import (
	"iter"
	"strings"
)

// wordsOf yields the bounds of each run of at least minBytes ASCII letters, digits and further characters.
// A regular expression would be too slow for the response to every launch.
func wordsOf(text string, minBytes int, further string) iter.Seq2[int, int] {
	return func(yield func(from, to int) bool) {
		from := 0
		for i := 0; i <= len(text); i++ {
			if i < len(text) && (isAlphanumeric(text[i]) || strings.IndexByte(further, text[i]) >= 0) {
				continue
			}
			if i-from >= minBytes && !yield(from, i) {
				return
			}
			from = i + 1
		}
	}
}

func isAlphanumeric(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
}

// lowerASCII is strings.ToLower for ASCII only, so that each byte keeps its offset.
func lowerASCII(text string) string {
	out := []byte(text)
	for i, c := range out {
		if c >= 'A' && c <= 'Z' {
			out[i] = c - 'A' + 'a'
		}
	}
	return string(out)
}

// findValue calls found with each position of a value.
func findValue(text, value string, found func(from, to int)) {
	for at := 0; ; {
		i := strings.Index(text[at:], value)
		if i < 0 {
			return
		}
		at += i + len(value)
		found(at-len(value), at)
	}
}

// hasAny reports whether a text contains one of the parts, which are separated by "|".
func hasAny(text, parts string) bool {
	for part := range strings.SplitSeq(parts, "|") {
		if strings.Contains(text, part) {
			return true
		}
	}
	return false
}
