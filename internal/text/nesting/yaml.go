package nesting

import (
	"strings"

	"go.yaml.in/yaml/v3"
)

// LineError is ErrTooDeep with the line on which a document exceeds the limit, or 1 if that line is unknown.
type LineError struct{ Line int }

func (*LineError) Error() string { return ErrTooDeep.Error() }
func (*LineError) Unwrap() error { return ErrTooDeep }

// DecodeYAML reads and checks the next document. An alias counts as the value that it stands for.
func DecodeYAML(decoder *yaml.Decoder) (document yaml.Node, err error) {
	err = decoder.Decode(&document)
	// The parser stops at 10,000 levels, with an error that has no type.
	if err != nil && strings.Contains(err.Error(), "exceeded max depth") {
		return yaml.Node{}, &LineError{Line: 1}
	}
	if _, err := make(anchors).levels(&document, 0); err != nil {
		return yaml.Node{}, err
	}
	return document, err
}

// anchors has the levels of the finished nodes that have an anchor, so that no alias is expanded. An alias inside its
// own anchor adds nothing: the library refuses to expand it.
type anchors map[*yaml.Node]int

// levels returns the levels of a node that has the given number of levels above it.
func (a anchors) levels(n *yaml.Node, above int) (int, error) {
	own := 0
	switch n.Kind {
	case yaml.AliasNode:
		own = a[n.Alias]
	case yaml.MappingNode, yaml.SequenceNode:
		own = 1
	}
	if above+own > Max {
		return 0, &LineError{Line: n.Line}
	}
	total := own
	for _, child := range n.Content {
		below, err := a.levels(child, above+own)
		if err != nil {
			return 0, err
		}
		total = max(total, own+below)
	}
	if n.Anchor != "" {
		a[n] = total
	}
	return total, nil
}
