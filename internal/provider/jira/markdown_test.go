package jira

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	goldhtml "github.com/yuin/goldmark/renderer/html"

	"github.com/triggerd/triggerd/pkg/tracker"
)

var lineAtTag = regexp.MustCompile(`(<br>|</?(?:p|h\d|[uo]l|li|pre|blockquote|hr|table|t[a-z]+)(?: [^>]*)?>)\n`)

// rendered returns the HTML of Markdown, with the extensions of the web UI.
func rendered(t *testing.T, markdown string) string {
	t.Helper()
	var out bytes.Buffer
	converter := goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithRendererOptions(goldhtml.WithHardWraps(), goldhtml.WithUnsafe()))
	require.NoError(t, converter.Convert([]byte(markdown), &out))
	return lineAtTag.ReplaceAllString(out.String(), "$1")
}

func fromDocument(t *testing.T, content string) string {
	t.Helper()
	var got text
	require.NoError(t, json.Unmarshal([]byte(`{"type": "doc", "version": 1, "content": [`+content+`]}`), &got))
	return string(got)
}

func block(kind string, content ...string) string {
	return fmt.Sprintf(`{"type": %q, "content": [%s]}`, kind, strings.Join(content, ","))
}

func words(text string, marks ...string) string {
	for i, mark := range marks {
		marks[i] = fmt.Sprintf(`{"type": %q, "attrs": {"href": "https://e.com/a (b)"}}`, mark)
	}
	return fmt.Sprintf(`{"type": "text", "text": %q, "marks": [%s]}`, text, strings.Join(marks, ","))
}

func paragraph(text string) string { return block("paragraph", words(text)) }

func TestWikiMarkupBecomesMarkdown(t *testing.T) {
	for wiki, want := range map[string]string{
		"h2. Title\r\n*bold*, _soft_ and +under+ {color:#f00}red{color} -gone-": "<h2>Title</h2><p><strong>bold</strong>, <em>soft</em> and under red <del>gone</del></p>",
		"*a* *b* (*_c_*) un{*}bold{*}ed *see {{x}}*":                            "<p><strong>a</strong> <strong>b</strong> (<em><strong>c</strong></em>) un<strong>bold</strong>ed <strong>see <code>x</code></strong></p>",

		"{{__init__.py}} {{f({a})}} {{`a`}} {{{}b{}}} {{\\_c\\_}}":   "<p><code>__init__.py</code> <code>f({a})</code> <code>`a`</code> <code>b</code> <code>_c_</code></p>",
		"{{${HOME}}} and {{/users/{id}}}":                            "<p><code>${HOME}</code> and <code>/users/{id}</code></p>",
		"Run{code:python}\nif *p*:\n\n    a[0] # _x_\n{code}then":    "<p>Run</p><pre><code class=\"language-python\">if *p*:\n\n    a[0] # _x_\n</code></pre><p>then</p>",
		"{code:title=a.go|language=go}\n  x\n{code}":                 "<pre><code class=\"language-go\">  x\n</code></pre>",
		"{noformat}h1. *x*\n```\n{noformat}\n{code}never {{closed}}": "<pre><code>h1. *x*\n```\n</code></pre><pre><code>never {{closed}}\n</code></pre>",

		"# first\n# second\n\nsee step 2":              "<ol><li>first</li><li>second</li></ol><p>see step 2</p>",
		"# a\n## b\n## c\n#* d\n# e\nmore":             "<ol><li>a\n<ol><li>b</li><li>c</li></ol><ul><li>d</li></ul></li><li>e<br>more</li></ol>",
		"Steps:\n # a\n{code}\n  x\n\ny\n{code}\n # b": "<p>Steps:</p><ol><li><p>a</p><pre><code>  x\n\ny\n</code></pre></li><li><p>b</p></li></ol>",
		"* a\n** b\n- c\n# d\n----":                    "<ul><li>a\n<ul><li>b</li></ul></li><li>c</li></ul><ol><li>d</li></ol><hr>",

		"||h||i||\n|[l|https://e.com]|{{a|b}}\nc|\nend": `<table><thead><tr><th>h</th><th>i</th></tr></thead><tbody><tr><td><a href="https://e.com">l</a></td><td><code>a|b</code><br>c</td></tr></tbody></table><p>end</p>`,
		"|1|\n|2|{code}a\nb{code}|":                     "<table><thead><tr><th></th><th></th></tr></thead><tbody><tr><td>1</td><td></td></tr><tr><td>2</td><td><code>a</code><br><code>b</code></td></tr></tbody></table>",

		"Hi![*the* docs|https://e.com/_a_/] [https://e.com|https://e.com|smart-link]": `<p>Hi!<a href="https://e.com/_a_/"><strong>the</strong> docs</a> <a href="https://e.com">https://e.com</a></p>`,
		"*https://e.com/_b_/c*":                                    `<p><strong><a href="https://e.com/_b_/c">https://e.com/_b_/c</a></strong></p>`,
		`[~accountid:5b:1] !shot 1.png|width=20! \*x\* a\\ b`:      "<p>@5b:1 [shot 1.png] *x* a<br>b</p>",
		"bq. a\nb\n{quote}c\n* d{quote}e":                          "<blockquote><p>a</p></blockquote><p>b</p><blockquote><p>c</p><ul><li>d</li></ul></blockquote><p>e</p>",
		"{panel:title=Goal|bgColor=#fff}\nfast\n{panel} \x000\x01": "<p><strong>Goal</strong></p><p>fast</p><p>0</p>",
	} {
		assert.Equal(t, want, rendered(t, fromWiki(wiki)), "%s\n%s", wiki, fromWiki(wiki))
	}
}

func TestDocumentFormatBecomesMarkdown(t *testing.T) {
	code := `{"type": "codeBlock", "attrs": {"language": "go"}, "content": [` + words("  *x*\n\ny") + `]}`
	item := func(content ...string) string { return block("listItem", content...) }
	for content, want := range map[string]string{
		block("paragraph", words("__init__.py", "code"), words(" a ", "strong"), words("b", "strong", "em"), words(" c", "strike"), words(" Note:", "strong"), words("x")): "<p><code>__init__.py</code> <strong>a <em>b</em></strong> <del>c</del> Note:x</p>",

		block("paragraph", words("a]", "link"), words("b", "link", "code"), `{"type": "hardBreak"}`, `{"type": "mention", "attrs": {"id": "1", "text": "@Bob"}}`,
			`{"type": "emoji", "attrs": {"shortName": ":ok:"}}`, `{"type": "date", "attrs": {"timestamp": "86400000"}}`): `<p><a href="https://e.com/a%20%28b%29">a]<code>b</code></a><br>@Bob:ok:1970-01-02</p>`,

		`{"type": "orderedList", "attrs": {"order": 9}, "content": [` + item(paragraph("a")) + "," + item(paragraph("b"), code) + `]}`: "<ol start=\"9\"><li><p>a</p></li><li><p>b</p><pre><code class=\"language-go\">  *x*\n\ny\n</code></pre></li></ol>",

		block("bulletList", item(paragraph("a"), block("orderedList", item(paragraph("b"))))):                                  "<ul><li>a\n<ol><li>b</li></ol></li></ul>",
		block("taskList", `{"type": "taskItem", "attrs": {"state": "DONE"}, "content": [`+words("a")+`]}`):                     `<ul><li><input checked="" disabled="" type="checkbox"> a</li></ul>`,
		block("table", block("tableRow", block("tableHeader", paragraph("a|b"))), block("tableRow", block("tableCell", code))): "<table><thead><tr><th>a|b</th></tr></thead><tbody><tr><td><code>  *x*</code><br><br><code>y</code></td></tr></tbody></table>",

		`{"type": "heading", "attrs": {"level": 3}, "content": [` + words("C #") + `]}, {"type": "rule"},` + block("blockquote", paragraph("a"), paragraph("b")): "<h3>C #</h3><hr><blockquote><p>a</p><p>b</p></blockquote>",
		`{"type": "blockCard", "attrs": {"url": "https://e.com/c"}}, {"type": "future", "attrs": {"text": {}}, "content": [` + words("*kept*") + `]}`:            `<p><a href="https://e.com/c">https://e.com/c</a></p><p>*kept*</p>`,
	} {
		markdown := fromDocument(t, content)
		assert.Equal(t, want, rendered(t, markdown), markdown)
	}
	require.Equal(t, "…", fromDocument(t, strings.Repeat(`{"content": [`, 1000)+strings.Repeat(`]}`, 1000)))
}

func TestPlainTextStaysText(t *testing.T) {
	const readable = `a_b_c 2 * 3, C++ and C++ [x] {y} hi! ho! --flag -a -b C:\dir ~/.ssh #12 a < b & c`
	for _, plain := range []string{
		readable, "src/*/test/*.go", "rm *.go dir/*", "*/test/* and */a.go", "__init__.py and **kwargs, **args", "2*3*4", "List<String> <!-- x --> &amp; `a` ~b~", "[a](b)", "[a]: b",
		"title\n===", "a\n--", "a\n-|", "> no quote", "+ no list", "```\nx", `a\.b\`, "___",
	} {
		want := "<p>" + strings.ReplaceAll(html.EscapeString(plain), "\n", "<br>") + "</p>"
		assert.Equal(t, want, rendered(t, fromWiki(plain)), fromWiki(plain))
		assert.Equal(t, want, rendered(t, fromDocument(t, paragraph(plain))))
	}
	require.Equal(t, readable, fromWiki(readable), "agents read the source, so it has no needless escapes")
	require.Equal(t, "<p># a<br>* b</p>", rendered(t, fromDocument(t, paragraph("    # a\n* b"))))
}

func TestCommandsSurviveMarkup(t *testing.T) {
	for _, markdown := range []string{
		fromWiki("/fix it"), fromWiki("{{/fix}} it"), fromWiki("{{/fix it}}"), fromWiki("*/fix* it"), fromWiki("{color:red}/fix{color} it"), fromWiki("{quote}why?{quote}\n/fix it"),
		fromDocument(t, block("paragraph", words("/fix", "code"), words(" it"))),
	} {
		assert.Equal(t, tracker.Command{Name: "fix", Text: "it"}, tracker.TypedCommand(markdown), markdown)
	}
	for _, markdown := range []string{fromWiki("bq. /fix"), fromWiki("{quote}a\n\n/fix{quote}"), fromDocument(t, block("blockquote", paragraph("/fix")))} {
		assert.Zero(t, tracker.TypedCommand(markdown), markdown)
	}
}

func FuzzWiki(f *testing.F) {
	f.Add("# *a* [b|https://e.com]\n#* {quote}{code}c{code}{quote}\n||d|{{e}}|")
	f.Fuzz(func(t *testing.T, wiki string) {
		require.False(t, strings.ContainsAny(fromWiki(wiki), "\x00\x01\x02\x03\x04\x05"))
	})
}
