package web

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/util"
	"golang.org/x/net/html"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Tags that only format their content. The first kind begins a line, the second does not.
var (
	lineTags   = strings.Fields("blockquote br dd details div dl dt h1 h2 h3 h4 h5 h6 hr li ol p pre summary table tr ul")
	inlineTags = strings.Fields("a b center code del em font i ins kbd picture s samp small source span strong sub sup tbody td tfoot th thead tt u")
)

// emptyLines matches a line break with the empty lines around it.
var emptyLines = lazyregexp.MustCompile(`\s*\n`)

func (q quietRenderer) htmlBlock(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	block := n.(*ast.HTMLBlock)
	raw := block.Lines().Value(source)
	if block.HasClosure() {
		raw = slices.Concat(raw, block.ClosureLine.Value(source))
	}
	text := strings.TrimSpace(emptyLines.ReplaceAllString(q.htmlAsText(raw), "\n"))
	if text == "" {
		return ast.WalkContinue, nil
	}
	_, err := w.WriteString(`<p class="plain">` + text + "</p>\n")
	return ast.WalkContinue, err
}

func (q quietRenderer) inlineHTML(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}
	_, err := w.WriteString(strings.ReplaceAll(q.htmlAsText(n.(*ast.RawHTML).Segments.Value(source)), "\n", "<br>"))
	return ast.WalkContinue, err
}

// htmlAsText returns the escaped text of a piece of HTML, with links in place of images and videos.
// Comments and unknown tags stay as they were written, because a bot reads them too.
func (q quietRenderer) htmlAsText(source []byte) string {
	var out strings.Builder
	tokens := html.NewTokenizer(bytes.NewReader(source))
	for {
		kind := tokens.Next()
		raw := html.EscapeString(string(tokens.Raw()))
		if kind == html.ErrorToken { // the end, possibly inside a tag
			return out.String() + raw
		}
		token := tokens.Token()
		switch kind {
		case html.TextToken:
			out.WriteString(html.EscapeString(token.Data))
		case html.CommentToken, html.DoctypeToken:
			out.WriteString(raw)
		default:
			out.WriteString(q.tagAsText(token, raw))
		}
	}
}

// tagAsText returns what stands for a tag. raw is the escaped tag.
func (q quietRenderer) tagAsText(tag html.Token, raw string) string {
	attributes := make(map[string]string)
	for _, a := range tag.Attr {
		attributes[a.Key] = a.Val
	}
	linked := func(to, text string) string {
		if to = q.absolute(to); !onTheWeb.MatchString(to) {
			return html.EscapeString(text)
		}
		return linkTag([]byte(to)) + html.EscapeString(text) + "</a>"
	}
	switch {
	case tag.Data == "img":
		return linked(attributes["src"], cmp.Or(attributes["alt"], "picture"))
	case tag.Data == "video" && tag.Type != html.EndTagToken:
		return linked(attributes["src"], "video")
	case tag.Data == "a" && attributes["href"] != "":
		return linked(attributes["href"], "link") + " " // closed here, because </a> may never come
	case slices.Contains(lineTags, tag.Data):
		return "\n"
	case tag.Type == html.EndTagToken && (tag.Data == "td" || tag.Data == "th"):
		return " "
	case tag.Data == "video", slices.Contains(inlineTags, tag.Data):
		return ""
	}
	return raw
}
