// Package yamltext writes strings as YAML so that every reader gets them back unchanged.
package yamltext

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"
)

// ambiguous matches what YAML 1.1 takes for a boolean, a number in base 60 or a special key.
var ambiguous = regexp.MustCompile(`^(?i:y|n|yes|no|on|off|=|<<|[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?)$`)

// Node returns the node of a string. The encoder's own choice of style would change some strings,
// and leave others for readers of YAML 1.1 to misread.
func Node(text string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: text}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	padded := lines[0] == "" || lines[0][0] == ' ' || lines[len(lines)-1] == "" || len(lines) == 1 && strings.TrimSpace(text) != text
	needsEscapes := slices.ContainsFunc(lines, func(line string) bool {
		return strings.HasSuffix(line, " ") || strings.ContainsFunc(line, func(r rune) bool { return !unicode.IsPrint(r) })
	})
	switch {
	case padded || needsEscapes || ambiguous.MatchString(text):
		n.Style = yaml.DoubleQuotedStyle
	case len(lines) > 1:
		n.Style = yaml.LiteralStyle
	}
	return n
}
