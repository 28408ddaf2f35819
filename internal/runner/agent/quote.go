package agent

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// inlineMaxBytes is the length of the longest text that stands inside a sentence.
const inlineMaxBytes = 120

// fitsInline reports whether a text reads exactly as it is, as code inside a sentence.
func fitsInline(text string) bool {
	singleSpaced := strings.Join(strings.Fields(text), " ") == text
	return text != "" && len(text) <= inlineMaxBytes && singleSpaced && visible(text) == text && !strings.ContainsAny(text, "`\u2800")
}

// labelled returns a label, and a text as code; "" without a text.
func labelled(label, text string) string {
	if fitsInline(text) {
		return label + " `" + text + "`"
	}
	return block(label, text)
}

// masksSyntax reports whether masking the secrets of a text would hide something that a shell acts on.
func masksSyntax(text string, secrets ...string) bool {
	masked := redact.Secrets(text, secrets...)
	return slices.ContainsFunc(strings.Split(";|&$`<> \t\n", ""), func(operator string) bool {
		return strings.Count(masked, operator) != strings.Count(text, operator)
	})
}

// block returns a label, and a text in a fence that the text can't close; "" without a text.
func block(label, text string) string {
	if text == "" {
		return ""
	}
	fence := "```"
	for strings.Contains(text, fence) {
		fence += fence
	}
	return label + "\n\n" + fence + "\n" + blanks.ReplaceAllStringFunc(visible(text), countBlanks) + "\n" + fence
}

// blanks matches what looks empty, including the blank of Braille.
var blanks = lazyregexp.MustCompile(`[ \t\x{2800}]+`)

// countBlanks replaces a wide gap by its length. Trackers don't wrap code, so the line would seem to end there.
func countBlanks(gap string) string {
	const columnsMax, tabColumns = 64, 8
	if len(gap)+(tabColumns-1)*strings.Count(gap, "\t") <= columnsMax {
		return gap
	}
	return fmt.Sprintf("⟨%d blanks⟩", utf8.RuneCountInString(gap))
}

// visible replaces the characters that a reader would not see, or that reorder others, by their code points.
func visible(text string) string {
	var out strings.Builder
	for _, r := range text {
		isSeen := unicode.IsPrint(r) && !unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
		if r == '\n' || r == '\t' || isSeen {
			out.WriteRune(r)
		} else {
			fmt.Fprintf(&out, "⟨U+%04X⟩", r)
		}
	}
	return out.String()
}
