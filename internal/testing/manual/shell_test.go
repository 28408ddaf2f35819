package manual

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/syntax"
)

// zshPitfalls returns the parts of a script that work when pasted into bash, but not into zsh with its defaults.
func zshPitfalls(t *testing.T, script string) (found []string) {
	t.Helper()
	file, err := syntax.NewParser(syntax.KeepComments(true)).Parse(strings.NewReader(script), "")
	require.NoError(t, err, script)
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.Comment: // an interactive zsh passes it as arguments
			found = append(found, "#"+node.Text)
		case *syntax.CallExpr:
			for _, word := range node.Args {
				if hasAccidentalPattern(word) {
					found = append(found, script[word.Pos().Offset():word.End().Offset()])
				}
			}
		}
		return true
	})
	return found
}

// hasAccidentalPattern reports whether a word has an unquoted ? or [, as in a URL. If no file matches such a word,
// bash passes it on, but zsh rejects the command.
func hasAccidentalPattern(word *syntax.Word) bool {
	if word.Lit() == "[" {
		return false
	}
	for _, part := range word.Parts {
		if unquoted, ok := part.(*syntax.Lit); ok && strings.ContainsAny(unquoted.Value, "?[") {
			return true
		}
	}
	return false
}

func TestShellBlocksCanBePastedIntoZsh(t *testing.T) {
	t.Parallel()
	blocks := 0
	for _, page := range Pages(t) {
		for _, block := range page.Blocks {
			isShell := block.Language == "sh" || block.Language == "bash"
			if isShell && block.Title == "" { // a block with a title is a file
				blocks++
				assert.Empty(t, zshPitfalls(t, block.Text), "%s: move comments into the text, and quote ? and [", page.Path)
			}
		}
	}
	require.Greater(t, blocks, 100)
}

func TestZshPitfalls(t *testing.T) {
	t.Parallel()
	for script, want := range map[string][]string{
		"make start   # builds":                     {"# builds"},
		"# first\nmake":                             {"# first"},
		"curl $SERVER/v1/cards?limit=1 -d a[0]=1":   {"$SERVER/v1/cards?limit=1", "a[0]=1"},
		"triggerd cards show octo/hello#12 '#a?'":   nil,
		"cat > a <<END\n# text?\nEND\n[ -e a ] ||:": nil,
	} {
		assert.Equal(t, want, zshPitfalls(t, script), script)
	}
}

func TestRootPagesAreAllListed(t *testing.T) {
	t.Parallel()
	names, err := fs.Glob(os.DirFS(Root(t)), "*.md")
	require.NoError(t, err)
	require.Equal(t, names, rootPages)
}
