package manual

import (
	"bytes"
	"fmt"
	"html/template"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/renderer/html"
	"github.com/yuin/goldmark/util"

	"github.com/triggerd/triggerd/internal/web/pagetext"
)

// Page is a rendered page.
type Page struct {
	Address string
	// Title is the page's first heading, which Body leaves out.
	Title Heading
	// Contents has the headings of levels 2 and 3.
	Contents []Heading
	Body     template.HTML
}

// Heading is a heading of a page.
type Heading struct {
	Level    int
	ID, Text string
}

func (m *Manual) render(name string, source []byte) (*Page, error) {
	page := &Page{Address: address(name, "")}
	document := pagetext.Parse(source)
	anchors := make(pagetext.Anchors)
	var hidden []ast.Node
	walk(document, func(node ast.Node) {
		switch node := node.(type) {
		case *ast.Heading:
			heading := Heading{Level: node.Level, Text: pagetext.Plain(node, source)}
			heading.ID = anchors.Add(heading.Text)
			node.SetAttributeString("id", heading.ID)
			if node.Level == 1 && page.Title.Text == "" {
				page.Title = heading
				hidden = append(hidden, node)
			} else if node.Level <= 3 {
				page.Contents = append(page.Contents, heading)
			}
		case *ast.Link:
			node.Destination = []byte(m.resolve(name, string(node.Destination)))
		case *ast.Image:
			node.Destination = []byte(m.resolve(name, string(node.Destination)))
		case *extast.Table:
			node.SetAttributeString("tabindex", "0") // so that the keyboard can scroll it
		case *ast.HTMLBlock:
			if node.HTMLBlockType == ast.HTMLBlockType2 { // a comment
				hidden = append(hidden, node)
			}
		case *ast.RawHTML:
			if bytes.HasPrefix(node.Segments.Value(source), []byte("<!--")) {
				hidden = append(hidden, node)
			}
		}
	})
	for _, node := range hidden {
		node.Parent().RemoveChild(node.Parent(), node)
	}
	var body strings.Builder
	if err := newRenderer().Render(&body, source, document); err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	page.Body = template.HTML(body.String()) //nolint:gosec // the pages are part of the program
	return page, nil
}

// walk calls visit for a node and all nodes in it, in the order of the page.
func walk(node ast.Node, visit func(ast.Node)) {
	visit(node)
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		walk(child, visit)
	}
}

func newRenderer() renderer.Renderer {
	return goldmark.New(
		// The server's Content-Security-Policy forbids the attribute style.
		goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))),
		// Pages may have <a id> and <details>.
		goldmark.WithRendererOptions(html.WithUnsafe(), renderer.WithNodeRenderers(util.Prioritized(blockRenderer{}, 0))),
	).Renderer()
}

// blockRenderer gives headings a link to themselves, and code blocks their title.
type blockRenderer struct{}

// RegisterFuncs implements renderer.NodeRenderer.
func (blockRenderer) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindHeading, renderHeading)
	r.Register(ast.KindFencedCodeBlock, renderCode)
}

func renderHeading(w util.BufWriter, _ []byte, node ast.Node, entering bool) (ast.WalkStatus, error) {
	level := node.(*ast.Heading).Level
	id, _ := node.AttributeString("id") // an id has no character that needs escaping
	if entering {
		fmt.Fprintf(w, `<h%d id="%s">`, level, id)
	} else {
		fmt.Fprintf(w, `<a class="self" href="#%s" aria-label="Link to this section"></a></h%d>`+"\n", id, level)
	}
	return ast.WalkContinue, nil
}

func renderCode(w util.BufWriter, source []byte, node ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	code := `<pre tabindex="0"><code>` + template.HTMLEscapeString(string(node.Lines().Value(source))) + "</code></pre>"
	if title := pagetext.BlockTitle(node.(*ast.FencedCodeBlock), source); title != "" {
		code = "<figure><figcaption>" + template.HTMLEscapeString(title) + "</figcaption>" + code + "</figure>"
	}
	fmt.Fprintln(w, code)
	return ast.WalkContinue, nil
}
