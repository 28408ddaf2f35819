package yamlinput

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// RenameKeys returns the text of a file with new names for the keys that choose picks from its top
// node. Everything stays on its line. A key that is written with escapes or a tag keeps its name.
func RenameKeys(data []byte, choose func(root *yaml.Node) map[*yaml.Node]string) string {
	data = UTF8(data)
	text := string(fromJSON(data))
	docs, err := decode([]byte(text))
	if err != nil || len(docs) == 0 {
		return string(data)
	}
	names := choose(docs[0].Content[0])
	if len(names) == 0 {
		return string(data)
	}
	lines := append([][]int{{0, 0}}, lineBreak.FindAllStringIndex(text, -1)...)
	lastFirst := func(a, b *yaml.Node) int { return cmp.Or(b.Line-a.Line, b.Column-a.Column) }
	for _, key := range slices.SortedFunc(maps.Keys(names), lastFirst) {
		start := lines[key.Line-1][1]
		rest := strings.TrimLeft(string([]rune(text[start:])[key.Column-1:]), `"'`)
		if after, ok := strings.CutPrefix(rest, key.Value); ok {
			text = text[:len(text)-len(rest)] + names[key] + after
		}
	}
	return text
}
