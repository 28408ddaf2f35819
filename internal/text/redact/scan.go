package redact

import (
	"iter"
	"strings"
)

// An alphabet says which bytes a word may have.
type alphabet [256]bool

// The alphabets of base64, of tokens with a prefix, and of keys in either form.
var (
	base64Bytes = alphanumericAnd("+/")
	tokenBytes  = alphanumericAnd("_-")
	keyBytes    = alphanumericAnd("+/_-")
)

func alphanumericAnd(further string) *alphabet {
	var a alphabet
	for _, c := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789" + further) {
		a[c] = true
	}
	return &a
}

// wordsOf yields the bounds of each word of at least minBytes. A regular expression would be too slow for the
// response to every launch. It tests each candidate from its end, and so skips most bytes of short words.
func wordsOf(text string, minBytes int, inWord *alphabet) iter.Seq2[int, int] {
	return func(yield func(from, to int) bool) {
		for from := 0; from+minBytes <= len(text); {
			to := from + minBytes
			start := to
			for start > from && inWord[text[start-1]] {
				start--
			}
			if start > from {
				from = start
				continue
			}
			for to < len(text) && inWord[text[to]] {
				to++
			}
			if !yield(from, to) {
				return
			}
			from = to + 1
		}
	}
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
