// Package manual reads the repository's Markdown pages for tests: their code blocks, links and
// tutorials.
package manual

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark/ast"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/web/pagetext"
)

// Page is a parsed Markdown file.
type Page struct {
	// Path is relative to the repository's root.
	Path   string
	Text   string
	Blocks []Block
	// Spans are the inline code spans outside headings.
	Spans []string
	// Links are the destinations of links and images.
	Links []string
	// Anchors are the fragments that GitHub gives the headings, and explicit ids.
	Anchors pagetext.Anchors
}

// Block is a fenced code block.
type Block struct {
	Language string
	// Title is the name of the file that the block shows, from title="…" after the language.
	Title string
	Text  string
	// Tutorial is set between <!-- tutorial --> and <!-- end of tutorial -->.
	Tutorial bool
}

var explicitAnchor = regexp.MustCompile(`<a (?:id|name)="([^"]+)"`)

// Root returns the repository's root directory.
func Root(t *testing.T) string {
	t.Helper()
	require.FileExists(t, filepath.Join(inputs.Root, "go.mod"), "no go.mod above the working directory")
	return inputs.Root
}

// rootPages are the Markdown files in the repository's root. A test that listed the root would lose its
// cached result whenever .git or bin changes.
var rootPages = []string{"CHANGELOG.md", "CONTRIBUTING.md", "README.md"}

// Pages returns the Markdown files in the repository's root and under docs.
func Pages(t *testing.T) []Page {
	t.Helper()
	root := os.DirFS(Root(t))
	names := slices.Clone(rootPages)
	require.NoError(t, fs.WalkDir(root, "docs", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" {
			names = append(names, name)
		}
		return err
	}))
	pages := make([]Page, 0, len(names))
	for _, name := range names {
		pages = append(pages, Read(t, name))
	}
	return pages
}

// Read parses the page at a path relative to the repository's root.
func Read(t *testing.T, name string) Page {
	t.Helper()
	source, err := fs.ReadFile(os.DirFS(Root(t)), name)
	require.NoError(t, err)
	page := Page{Path: name, Text: string(source), Anchors: make(pagetext.Anchors)}
	for _, match := range explicitAnchor.FindAllStringSubmatch(page.Text, -1) {
		page.Anchors[match[1]] = true
	}
	tutorial := false
	require.NoError(t, ast.Walk(pagetext.Parse(source), func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch node := node.(type) {
		case *ast.Heading:
			page.Anchors.Add(pagetext.Plain(node, source))
			return ast.WalkSkipChildren, nil
		case *ast.Link:
			page.Links = append(page.Links, string(node.Destination))
		case *ast.Image:
			page.Links = append(page.Links, string(node.Destination))
		case *ast.CodeSpan:
			page.Spans = append(page.Spans, pagetext.Plain(node, source))
		case *ast.HTMLBlock:
			switch strings.TrimSpace(string(node.Lines().Value(source))) {
			case "<!-- tutorial -->":
				tutorial = true
			case "<!-- end of tutorial -->":
				tutorial = false
			}
		case *ast.FencedCodeBlock:
			block := Block{Language: string(node.Language(source)), Text: string(node.Lines().Value(source)), Tutorial: tutorial}
			block.Title = pagetext.BlockTitle(node, source)
			page.Blocks = append(page.Blocks, block)
		}
		return ast.WalkContinue, nil
	}))
	return page
}

// Example returns the only code block of a page that contains a text, without its last line break.
func Example(t *testing.T, page, containing string) string {
	t.Helper()
	blocks := slices.DeleteFunc(Read(t, page).Blocks, func(b Block) bool { return !strings.Contains(b.Text, containing) })
	require.Len(t, blocks, 1, "%s: code blocks with %q", page, containing)
	return strings.TrimSuffix(blocks[0].Text, "\n")
}

// Section returns the text under a level-two heading.
func (p Page) Section(t *testing.T, heading string) string {
	t.Helper()
	_, section, ok := strings.Cut(p.Text, "\n## "+heading+"\n")
	require.True(t, ok, "%s has no section %q", p.Path, heading)
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}
