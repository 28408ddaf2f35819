package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/triggerd/triggerd/internal/text/nesting"
	"github.com/triggerd/triggerd/internal/text/yamlinput"
)

// node is a YAML value without aliases. A missing value is nil, which the methods accept, apart from errorf.
type node struct {
	kind yaml.Kind
	// key is set for the value of a mapping. line is then the key's.
	key     string
	line    int
	value   string
	isNull  bool
	comment string
	content []*node
}

// lineError is a fault in a file.
type lineError struct {
	line    int
	message string
}

func (e *lineError) Error() string { return e.message }

func (n *node) errorf(format string, args ...any) error {
	return &lineError{n.line, fmt.Sprintf(format, args...)}
}

func (n *node) isMapping() bool { return n != nil && n.kind == yaml.MappingNode }
func (n *node) isList() bool    { return n != nil && n.kind == yaml.SequenceNode }
func (n *node) isScalar() bool  { return n != nil && n.kind == yaml.ScalarNode }
func (n *node) isText() bool    { return n.isScalar() && !n.isNull }
func (n *node) isEmpty() bool   { return n == nil || (n.value == "" && len(n.content) == 0) }

// text returns a scalar as an action receives it.
func (n *node) text() string {
	if n == nil {
		return ""
	}
	return n.value
}

// fields returns the values of a mapping.
func (n *node) fields() []*node {
	if !n.isMapping() {
		return nil
	}
	return n.content
}

func (n *node) get(key string) *node {
	for _, field := range n.fields() {
		if field.key == key {
			return field
		}
	}
	return nil
}

// items returns the entries of a list. Any other value counts as a list with one entry.
func (n *node) items() []*node {
	switch {
	case n.isEmpty():
		return nil
	case n.isList():
		return n.content
	}
	return []*node{n}
}

func (n *node) texts() (texts []string) {
	for _, item := range n.items() {
		texts = append(texts, item.text())
	}
	return texts
}

// mentions reports whether a scalar in the value contains a text.
func (n *node) mentions(text string) bool {
	if n == nil {
		return false
	}
	return strings.Contains(n.value, text) || slices.ContainsFunc(n.content, func(child *node) bool { return child.mentions(text) })
}

func (n *node) countScalars() (count int) {
	if n.isEmpty() || n.isScalar() {
		return 1
	}
	for _, child := range n.content {
		count += child.countScalars()
	}
	return count
}

// parse returns the value of a file; nil if it has only comments.
func parse(data []byte) (*node, error) {
	if len(data) > FileMaxBytes {
		return nil, fmt.Errorf("too large: at most %d bytes are allowed", FileMaxBytes)
	}
	docs, fault := yamlinput.Documents(data)
	switch {
	case fault != nil:
		return nil, &lineError{fault.Line, fault.Message}
	case len(docs) == 0:
		return nil, nil
	case len(docs) > 1:
		return nil, &lineError{docs[1].Line, "a second document: a file must contain only one"}
	}
	e := expansion{bytesLeft: 2 * FileMaxBytes}
	return e.expand(docs[0].Content[0], 0)
}

// expansion replaces aliases by their values, up to a total size.
type expansion struct{ bytesLeft int }

func (e *expansion) expand(raw *yaml.Node, depth int) (*node, error) {
	raw = cmp.Or(raw.Alias, raw)
	n := &node{kind: raw.Kind, line: raw.Line, value: scalarText(raw), isNull: raw.ShortTag() == "!!null", comment: raw.LineComment}
	e.bytesLeft -= len(raw.Value) + 1
	switch {
	case e.bytesLeft < 0:
		return nil, n.errorf("too large once its aliases are expanded")
	case depth > nesting.Max: // an alias inside its own anchor
		return nil, n.errorf("%v", nesting.ErrTooDeep)
	case raw.Style&yaml.TaggedStyle != 0 && !strings.HasPrefix(raw.Tag, "!!"):
		return nil, n.errorf("not YAML: quote a string that begins with an exclamation mark")
	}
	for _, child := range raw.Content {
		expanded, err := e.expand(child, depth+1)
		if err != nil {
			return nil, err
		}
		n.content = append(n.content, expanded)
	}
	if n.isMapping() {
		return n, n.pairUp()
	}
	return n, nil
}

// pairUp turns alternating keys and values into fields, and adds those of the merge key <<.
func (n *node) pairUp() error {
	var fields, merged []*node
	seen := make(map[string]bool)
	for pair := range slices.Chunk(n.content, 2) {
		field := pair[1]
		field.key = pair[0].value
		field.line = pair[0].line
		if seen[field.key] && field.key != "<<" {
			return field.errorf("the key %s appears twice", quoted(field.key))
		}
		seen[field.key] = true
		if field.key != "<<" {
			fields = append(fields, field)
			continue
		}
		for _, mapping := range field.items() {
			merged = append(merged, mapping.fields()...)
		}
	}
	for _, field := range merged {
		if !seen[field.key] {
			seen[field.key] = true
			fields = append(fields, field)
		}
	}
	n.content = fields
	return nil
}

// scalarText returns the string that the actions make of a scalar: True is "true", and 2.0 is "2".
func scalarText(raw *yaml.Node) string {
	switch raw.ShortTag() {
	case "!!null":
		return ""
	case "!!bool":
		return strings.ToLower(raw.Value)
	case "!!float":
		if number, err := strconv.ParseFloat(raw.Value, 64); err == nil {
			return strconv.FormatFloat(number, 'f', -1, 64)
		}
	}
	return raw.Value
}
