package nesting

import "github.com/pelletier/go-toml/v2/unstable"

// CheckTOML checks a document. Each part of a header or a dotted key is a level, even if it names an array of tables.
func CheckTOML(text []byte) error {
	var parser unstable.Parser
	parser.Reset(text)
	header := 0
	for parser.NextExpression() {
		expression := parser.Expression()
		if expression.Kind == unstable.Table || expression.Kind == unstable.ArrayTable {
			header = keyParts(expression)
		}
		if 1+header+tomlLevels(expression) > Max {
			return ErrTooDeep
		}
	}
	return nil
}

// tomlLevels returns the levels that a node adds to its table. The parser has stopped at 10,000 brackets.
func tomlLevels(n *unstable.Node) (levels int) {
	switch n.Kind {
	case unstable.KeyValue:
		return keyParts(n) - 1 + tomlLevels(n.Value())
	case unstable.Array, unstable.InlineTable:
		for children := n.Children(); children.Next(); {
			levels = max(levels, tomlLevels(children.Node()))
		}
		return levels + 1
	}
	return 0
}

func keyParts(n *unstable.Node) (parts int) {
	for key := n.Key(); key.Next(); {
		parts++
	}
	return parts
}
