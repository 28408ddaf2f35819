package web

import (
	"html/template"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// linked is a part of a phrase: text in which web addresses become links.
type linked string

// webAddress leaves out the punctuation that follows an address in a sentence, and an address that was cut.
var webAddress = lazyregexp.MustCompile(`https?://[^\s<>"“”…]*(…|[^\s<>"“”….,;:!?')\]])`)

func (l linked) html() template.HTML {
	var b strings.Builder
	text := string(l)
	from := 0
	for _, at := range webAddress.FindAllStringIndex(text, -1) {
		address := template.HTMLEscapeString(text[at[0]:at[1]])
		if !strings.HasSuffix(address, "…") {
			b.WriteString(template.HTMLEscapeString(text[from:at[0]]) + `<a href="` + address + `" rel="noopener nofollow">` + address + `</a>`)
			from = at[1]
		}
	}
	return template.HTML(b.String() + template.HTMLEscapeString(text[from:])) //nolint:gosec // all text is escaped
}

func resultName(link string) string { return wording.LinkName(link) }
