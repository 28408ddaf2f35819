// Package pagetext reads the manual's Markdown as GitHub does. The server and the tests of the docs share it.
package pagetext

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Parse returns the syntax tree of a page: CommonMark with tables.
func Parse(source []byte) ast.Node {
	return goldmark.New(goldmark.WithExtensions(extension.Table)).Parser().Parse(text.NewReader(source))
}

// Anchors are the ids in one page.
type Anchors map[string]bool

// Add returns the id that GitHub gives the page's next heading, and records it.
func (a Anchors) Add(heading string) string {
	slug := strings.Map(slugRune, strings.ToLower(heading))
	anchor := slug
	for n := 1; a[anchor]; n++ {
		anchor = slug + "-" + strconv.Itoa(n)
	}
	a[anchor] = true
	return anchor
}

func slugRune(r rune) rune {
	switch {
	case r == ' ', r == '-':
		return '-'
	case r == '_', unicode.IsLetter(r), unicode.IsNumber(r):
		return r
	}
	return -1
}

// Plain returns the text of a heading, a paragraph, a table's cell or a part of one, without markup.
func Plain(node ast.Node, source []byte) string {
	switch node := node.(type) {
	case *ast.AutoLink:
		return string(node.Label(source))
	case *ast.Text:
		value := node.Value(source)
		if !node.IsRaw() {
			value = util.ResolveEntityNames(util.UnescapePunctuations(value))
		}
		if node.SoftLineBreak() || node.HardLineBreak() {
			return string(value) + " "
		}
		return string(value)
	}
	var out strings.Builder
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		out.WriteString(Plain(child, source))
	}
	return out.String()
}

// BlockTitle returns the name in title="…" after the language of a code block, or "".
func BlockTitle(block *ast.FencedCodeBlock, source []byte) string {
	if block.Info == nil {
		return ""
	}
	_, rest, _ := strings.Cut(string(block.Info.Value(source)), `title="`)
	title, _, _ := strings.Cut(rest, `"`)
	return title
}
