package convert

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// lineMax is the length beyond which an expression or a list of repositories continues on the next line.
const lineMax = 100

// whenField returns the YAML of a `when`. YAML joins its lines with spaces, so the layout doesn't change the trigger.
func whenField(c condition) string {
	text := c.layout()
	if strings.Contains(text, ": ") || strings.Contains(text, " #") {
		text = "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	if strings.Contains(text, "\n") {
		return indent("when:\n" + text)
	}
	return "when: " + text
}

// indent moves all lines but the first to the right.
func indent(text string) string { return strings.ReplaceAll(text, "\n", "\n  ") }

// layout is String with line breaks in place of some spaces, so that a line has at most one pattern.
func (c condition) layout() string {
	text := c.String()
	patterns := strings.Count(text, "glob(f, ") + strings.Count(text, ".matches(")
	if len(text) <= lineMax && patterns <= 1 {
		return text
	}
	nested := func(part condition) string {
		if part.isJoint() {
			return indent(part.layout())
		}
		return part.layout()
	}
	switch c.op {
	case opAnd:
		return c.operands(" &&\n", nested)
	case opOr:
		return c.operands(" ||\n", nested)
	case opNot:
		return "!" + c.operands("", nested)
	case opSomeFile:
		return indent(string(exprtext.PullFiles) + ".exists(f,\n" + c.parts[0].layout() + ")")
	case opEveryFile:
		return indent(string(exprtext.PullFiles) + ".all(f,\n" + c.parts[0].layout() + ")")
	}
	if strings.HasPrefix(text, repositoryIn) { // a repository's name has no space
		return indent(wrap(text))
	}
	return text
}

// wrap replaces spaces by line breaks, where a line would exceed lineMax.
func wrap(text string) string {
	words := strings.Fields(text)
	lines := []string{words[0]}
	for _, word := range words[1:] {
		if last := len(lines) - 1; len(lines[last])+len(word) < lineMax {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n")
}
