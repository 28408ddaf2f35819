// Package yamltext writes strings as YAML so that every reader gets them back unchanged.
package yamltext

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// ambiguous matches what YAML 1.1 takes for a boolean, a number in base 60 or a special key.
var ambiguous = lazyregexp.MustCompile(`^(?i:y|n|yes|no|on|off|=|<<|[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\.[0-9_]*)?)$`)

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

// Write writes a value's JSON form as YAML, with the fields in the same order. edits may change the
// document first.
func Write(w io.Writer, v any, edits ...func(*yaml.Node)) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	doc, err := nextNode(dec)
	if err != nil {
		return err
	}
	for _, edit := range edits {
		edit(doc)
	}
	enc := yaml.NewEncoder(w)
	enc.SetIndent(2)
	return errors.Join(enc.Encode(doc), enc.Close())
}

// nextNode converts the next JSON value. A YAML parser can't do that: it rejects characters that
// JSON allows.
func nextNode(dec *json.Decoder) (*yaml.Node, error) {
	token, err := dec.Token()
	if err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case string:
		return Node(token), nil
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}, nil
	case json.Number, bool:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}, nil
	}
	n := &yaml.Node{Kind: yaml.SequenceNode}
	if token == json.Delim('{') {
		n.Kind = yaml.MappingNode
	}
	for dec.More() {
		child, err := nextNode(dec)
		if err != nil {
			return nil, err
		}
		if isKey := n.Kind == yaml.MappingNode && len(n.Content)%2 == 0; isKey && child.Value == "on" {
			child.Style = 0 // as in triggers.yaml
		}
		n.Content = append(n.Content, child)
	}
	_, err = dec.Token()
	return n, err
}
