package web

import (
	"bytes"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/renderer/html"
	"github.com/yuin/goldmark/util"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// markdown shows a text from a card: paragraphs, lists, code, tables and links to the web. Anybody
// may have written it, so HTML in it is reduced to its text, and pictures are links. A text that could take long
// to convert is shown as it was written.
func markdown(text string) template.HTML { return convert(descriptions, text) }

// markdownAt is markdown for a text from a tracker's page, where its relative links lead.
func markdownAt(text, page string) template.HTML {
	return convert(newConverter(goldmark.DefaultParser(), page), text)
}

// message is markdown for a question, a result or a comment on the board. HTML and link definitions
// stay as they were written: in "<table> or <div>?", the tags are the question.
func message(text string) template.HTML { return convert(messages, text) }

func convert(converter goldmark.Markdown, text string) template.HTML {
	var out bytes.Buffer
	if costly(text) || converter.Convert([]byte(text), &out) != nil {
		return template.HTML(`<p class="plain">` + template.HTMLEscapeString(text) + `</p>`) //nolint:gosec // escaped
	}
	return template.HTML(out.String()) //nolint:gosec // goldmark escapes all texts, and quietRenderer all addresses
}

// Limits of a text that is converted. The time grows with the square of its length, and most with
// the number of marks that may begin or end something. Each row of a table gets as many cells as the
// widest, and each line is looked at for each list around it.
const (
	markdownMaxBytes = 16 << 10
	markdownMaxMarks = 1000
	markdownMaxCells = 50_000
)

var lists = lazyregexp.MustCompile(`^[ \t>]*(?:(?:[-+*]|\d{1,9}[.)])[ \t]+)*`)

func costly(text string) bool {
	if len(text) > markdownMaxBytes {
		return true
	}
	marks := 0
	for _, r := range text {
		if strings.ContainsRune("[!*_~", r) {
			marks++
		}
	}
	lines, wide := 0, 0
	for line := range strings.Lines(text) {
		lines++
		wide = max(wide, strings.Count(line, "|"), len(lists.FindString(line)))
	}
	return marks > markdownMaxMarks || lines*wide > markdownMaxCells
}

var (
	descriptions = newConverter(goldmark.DefaultParser(), "")
	messages     = newConverter(parserWithoutHTML(), "")
)

// parserWithoutHTML returns a parser that takes HTML and link definitions for text.
func parserWithoutHTML() parser.Parser {
	isHTML := func(p util.PrioritizedValue) bool {
		return p.Value == parser.NewHTMLBlockParser() || p.Value == parser.NewRawHTMLParser()
	}
	return parser.NewParser(
		parser.WithBlockParsers(slices.DeleteFunc(parser.DefaultBlockParsers(), isHTML)...),
		parser.WithInlineParsers(slices.DeleteFunc(parser.DefaultInlineParsers(), isHTML)...),
	)
}

func newConverter(p parser.Parser, page string) goldmark.Markdown {
	return goldmark.New(
		goldmark.WithParser(p),
		goldmark.WithExtensions(
			extension.Linkify, extension.Strikethrough, extension.TaskList,
			extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignNone)), // the pages allow no inline styles
		),
		// A line break is one, as on GitHub.
		goldmark.WithRendererOptions(html.WithHardWraps(), renderer.WithNodeRenderers(util.Prioritized(quietRenderer{page}, 1))),
	)
}

// quietRenderer renders what could lead elsewhere, load something, or disturb the page's outline.
type quietRenderer struct {
	// page is the address for relative links; without it they are text.
	page string
}

// RegisterFuncs implements renderer.NodeRenderer.
func (q quietRenderer) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindHTMLBlock, q.htmlBlock)
	r.Register(ast.KindRawHTML, q.inlineHTML)
	r.Register(ast.KindHeading, around("<p><b>", "</b></p>\n"))
	r.Register(ast.KindLink, func(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		return link(w, []byte(q.absolute(string(n.(*ast.Link).Destination))), entering)
	})
	r.Register(ast.KindImage, func(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		status, err := link(w, []byte(q.absolute(string(n.(*ast.Image).Destination))), entering)
		if entering && !n.HasChildren() {
			_, err = w.WriteString("picture")
		}
		return status, err
	})
	r.Register(ast.KindAutoLink, func(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		a := n.(*ast.AutoLink)
		if entering {
			_, _ = link(w, a.URL(source), true)
			_, _ = w.Write(util.EscapeHTML(a.Label(source)))
			_, _ = link(w, a.URL(source), false)
		}
		return ast.WalkContinue, nil
	})
	r.Register(extast.KindTaskCheckBox, func(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
		if entering {
			_, _ = w.WriteString(map[bool]string{true: "☑ ", false: "☐ "}[n.(*extast.TaskCheckBox).IsChecked])
		}
		return ast.WalkContinue, nil
	})
}

func around(before, after string) renderer.NodeRendererFunc {
	return func(w util.BufWriter, _ []byte, _ ast.Node, entering bool) (ast.WalkStatus, error) {
		text := after
		if entering {
			text = before
		}
		_, err := w.WriteString(text)
		return ast.WalkContinue, err
	}
}

// absolute resolves a link against the text's page. Gitea's attachments are relative to its root.
func (q quietRenderer) absolute(to string) string {
	page, err := url.Parse(q.page)
	if err != nil || q.page == "" || to == "" || onTheWeb.MatchString(to) {
		return to
	}
	resolved, err := page.Parse(address.ResolveAttachment(q.page, to))
	if err != nil {
		return to
	}
	return resolved.String()
}

var onTheWeb = lazyregexp.MustCompile(`(?i)^https?://[^/]`)

// link begins or ends a link. Only web pages are linked; of other links the text stays.
func link(w util.BufWriter, to []byte, entering bool) (ast.WalkStatus, error) {
	if !onTheWeb.Match(to) {
		return ast.WalkContinue, nil
	}
	return around(linkTag(to), "</a>")(w, nil, nil, entering)
}

func linkTag(to []byte) string {
	return `<a href="` + string(util.EscapeHTML(util.URLEscape(to, true))) + `" rel="nofollow noopener">`
}
