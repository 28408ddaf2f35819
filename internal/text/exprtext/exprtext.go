// Package exprtext finds the CEL expressions in texts with ${…}. It does not compile them, so packages that must
// not depend on CEL can use it.
package exprtext

import (
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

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

// Code returns an expression in a form that patterns can search. It has no comments and no optional spaces,
// and each string is as many quotation marks as it had bytes.
func Code(source string) string {
	var out strings.Builder
	out.Grow(len(source))
	for i := 0; i < len(source); i++ {
		switch c := source[i]; {
		case strings.HasPrefix(source[i:], "//"):
			comment, _, _ := strings.Cut(source[i:], "\n")
			i += len(comment) - 1
		case c == '"' || c == '\'':
			raw := i > 0 && (source[i-1] == 'r' || source[i-1] == 'R')
			end := textEnd(source, i, raw)
			for range end + 1 - i {
				out.WriteByte('"')
			}
			i = end
		case c <= ' ':
			afterWord := out.Len() > 0 && inWord(out.String()[out.Len()-1])
			if afterWord && i+1 < len(source) && inWord(source[i+1]) {
				out.WriteByte(' ')
			}
		default:
			out.WriteByte(c)
		}
	}
	return out.String()
}

func inWord(c byte) bool { return c == '_' || unicode.IsLetter(rune(c)) || unicode.IsDigit(rune(c)) }

var (
	listField    = lazyregexp.MustCompile(`\.(labels|assignees|added|removed)$`)
	listFunction = lazyregexp.MustCompile(`\.(map|filter|split)$`)
	operandEnd   = lazyregexp.MustCompile(`[\w)\]}]$`)
	nestedLists  = lazyregexp.MustCompile(`(\[\[.*\]\]|:\[.*\]\})$`)
)

// YieldsList reports whether an expression yields a list, as far as its text shows. The last operand decides,
// because both sides of + and both branches of ?: have one type.
func YieldsList(source string) bool { return endsInList(Code(source)) }

func endsInList(code string) bool {
	if !strings.HasSuffix(code, ")") && !strings.HasSuffix(code, "]") {
		return listField.MatchString(code)
	}
	open := lastGroup(code)
	if open < 0 {
		return false
	}
	if before := code[:open]; operandEnd.MatchString(before) { // a call or an index
		return listFunction.MatchString(before) || nestedLists.MatchString(before)
	}
	return code[open] == '[' || endsInList(code[open+1:len(code)-1])
}

// lastGroup returns the index of the bracket that the last byte of code closes, or -1.
func lastGroup(code string) int {
	depth := 0
	for i := len(code) - 1; i >= 0; i-- {
		switch code[i] {
		case ')', ']':
			depth++
		case '(', '[':
			depth--
		}
		if depth == 0 {
			return i
		}
	}
	return -1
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
	quote := s[i : i+1]
	if three := strings.Repeat(quote, 3); strings.HasPrefix(s[i:], three) {
		quote = three
	}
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
