// Package exprtext finds the CEL expressions in texts with ${…}, and what an expression reads. It does not compile
// them, so packages that must not depend on CEL can use it.
package exprtext

import "strings"

// All returns the expressions of a text.
func All(text string) (sources []string) {
	for {
		before, rest, found := strings.Cut(text, "${")
		if !found {
			return sources
		}
		text = rest
		if strings.HasSuffix(before, "$") {
			continue
		}
		end := End(rest, 0)
		if end < 0 {
			return sources
		}
		sources = append(sources, rest[:end])
		text = rest[end+1:]
	}
}

// Whole returns the expression of a text that is exactly one ${…}, apart from surrounding spaces.
func Whole(text string) (source string, ok bool) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(text), "${")
	if !ok || rest == "" || End(rest, 0) != len(rest)-1 {
		return "", false
	}
	return rest[:len(rest)-1], true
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
	quote := quoteAt(s, i)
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

// quoteAt returns the one or three quotation marks with which the CEL string at i begins.
func quoteAt(s string, i int) string {
	if three := strings.Repeat(s[i:i+1], 3); strings.HasPrefix(s[i:], three) {
		return three
	}
	return s[i : i+1]
}
