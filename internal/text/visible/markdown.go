package visible

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The parser says which parts of a source are displayed. All that lies between those parts is markup or hidden, such
// as a link's title or a row's surplus cell, and loses its words. So an unforeseen way to hide text fails safely.

// span is a part of the source, and the text that takes its place.
type span struct {
	start, stop int
	text        string
}

// rendering collects what a source displays.
type rendering struct {
	source []byte
	spans  []span
	// addresses has the words of the markup that stay: the destinations and labels of links.
	addresses map[string]bool
}

var markupWord = lazyregexp.MustCompile(`[^\s()<>\[\]"']+`)

func withoutHiddenWords(markdown string) string {
	r := rendering{source: []byte(markdown), addresses: make(map[string]bool)}
	parser := goldmark.New(goldmark.WithExtensions(extension.Table, extension.Footnote)).Parser()
	_ = ast.Walk(parser.Parse(text.NewReader(r.source)), r.visit) // visit returns no error
	slices.SortFunc(r.spans, func(a, b span) int { return cmp.Compare(a.start, b.start) })

	var out strings.Builder
	at := 0
	for _, s := range r.spans {
		if s.start >= at {
			out.WriteString(r.markup(markdown[at:s.start]))
			out.WriteString(s.text)
			at = s.stop
		}
	}
	out.WriteString(r.markup(markdown[at:]))
	return out.String()
}

// markup returns the source between two spans, without its words.
func (r *rendering) markup(between string) string {
	return markupWord.ReplaceAllStringFunc(between, func(word string) string {
		if r.addresses[word] || !strings.ContainsFunc(word, unicode.IsLetter) {
			return word
		}
		return ""
	})
}

func (r *rendering) visit(node ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	switch n := node.(type) {
	case *ast.Text:
		r.keep(n.Segment)
	case *ast.CodeBlock:
		r.keep(all(n.Lines())...)
	case *ast.FencedCodeBlock:
		if n.Info != nil {
			r.keep(n.Info.Segment.WithStop(n.Info.Segment.Start + len(n.Language(r.source))))
		}
		r.keep(all(n.Lines())...)
	case *ast.AutoLink:
		r.allow(string(n.Label(r.source)))
	case *ast.Link:
		if n.HasChildren() {
			r.allowLink(n.Destination, n.Reference)
		}
	case *ast.Image:
		r.allowLink(n.Destination, n.Reference)
		return ast.WalkSkipChildren, nil
	case *extast.Footnote:
		r.allow("^" + string(n.Ref))
	case *ast.RawHTML:
		r.keepHTML(all(n.Segments))
	case *ast.HTMLBlock:
		lines := all(n.Lines())
		if n.HasClosure() {
			lines = append(lines, n.ClosureLine)
		}
		r.keepHTML(lines)
	}
	return ast.WalkContinue, nil
}

func all(segments *text.Segments) []text.Segment {
	return slices.Clone(segments.Sliced(0, segments.Len()))
}

func (r *rendering) keep(segments ...text.Segment) {
	for _, s := range segments {
		if s.Start < s.Stop {
			r.spans = append(r.spans, span{s.Start, s.Stop, string(r.source[s.Start:s.Stop])})
		}
	}
}

func (r *rendering) allowLink(destination []byte, reference *ast.ReferenceLink) {
	r.allow(string(destination))
	if reference != nil {
		r.allow(string(reference.Value))
	}
}

// allow keeps an address in the markup, unless its spaces could make it a sentence.
func (r *rendering) allow(address string) {
	if !strings.ContainsFunc(address, unicode.IsSpace) {
		for _, word := range markupWord.FindAllString(address, -1) {
			r.addresses[word] = true
		}
	}
}

// keepHTML keeps the text of raw HTML, and of its tags only the names and addresses.
func (r *rendering) keepHTML(lines []text.Segment) {
	if len(lines) == 0 {
		return
	}
	var raw, shown strings.Builder
	for _, line := range lines {
		raw.Write(line.Value(r.source))
	}
	tokens := html.NewTokenizer(strings.NewReader(raw.String()))
	for kind := tokens.Next(); kind != html.ErrorToken; kind = tokens.Next() {
		switch kind {
		case html.TextToken:
			shown.Write(tokens.Raw())
		case html.StartTagToken, html.SelfClosingTagToken, html.EndTagToken:
			tokens.NextIsNotRawText() // a tracker may drop the element, and keep its content as HTML
			shown.WriteString(bareTag(tokens))
		default:
		}
	}
	r.spans = append(r.spans, span{lines[0].Start, lines[len(lines)-1].Stop, shown.String()})
}

var tagName = lazyregexp.MustCompile(`^</?[A-Za-z0-9]+`)

// bareTag returns the current tag with its name as it was written, and with no attribute but an address.
func bareTag(tokens *html.Tokenizer) string {
	tag := tagName.FindString(string(tokens.Raw()))
	for _, attribute := range tokens.Token().Attr {
		isAddress := attribute.Key == "src" || attribute.Key == "href"
		if isAddress && !strings.ContainsFunc(attribute.Val, unicode.IsSpace) {
			return fmt.Sprintf("%s %s=%q>", tag, attribute.Key, attribute.Val)
		}
	}
	return tag + ">"
}
