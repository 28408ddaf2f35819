package redact

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/pkg/tracker"
)

var (
	// lineStart matches the sequence that moves the cursor to the first column, like \r.
	lineStart = regexp.MustCompile(`\x1b\[[01]?G`)
	// sequence matches an escape sequence of ECMA-48: a control sequence, a control string such as a
	// window title or a hyperlink, or a short escape.
	sequence = regexp.MustCompile(`\x1b(?:\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\a\x1b\n]*(?:\a|\x1b\\)?|[ -/]*[0-~])`)
)

// Terminal returns a program's output as plain lines. It removes escape sequences and the parts of
// a line that a carriage return overwrites, and replaces other control characters with spaces.
func Terminal(text string) string {
	text = strings.ToValidUTF8(text, "")
	text = lineStart.ReplaceAllString(text, "\r")
	lines := strings.Split(sequence.ReplaceAllString(text, ""), "\n")
	for i, line := range lines {
		line = strings.TrimRight(line, "\r")
		lines[i] = strings.Map(func(r rune) rune {
			if r == '\t' || tracker.IsText(r) {
				return r
			}
			return ' '
		}, line[strings.LastIndexByte(line, '\r')+1:])
	}
	return strings.Join(lines, "\n")
}

// Controls returns a text that the API accepts as a body or a comment. One with control characters other
// than line breaks and tabs is taken for a program's output, as by Terminal. Any other stays unchanged.
func Controls(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\n\r\t", r) }) {
		return Terminal(text)
	}
	return text
}

// OneLine returns a text on one line, without control characters.
func OneLine(text string) string { return strings.Join(strings.Fields(Terminal(text)), " ") }
