package web

import (
	"html/template"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestMarkdown(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"With `a: b` it\nsays **Hello**.":        "<p>With <code>a: b</code> it<br>\nsays <strong>Hello</strong>.</p>",
		"- one\n- [x] two":                       "<ul>\n<li>one</li>\n<li>☑ two</li>\n</ul>",
		"```sh\ncurl <x>\n```":                   `<pre><code class="language-sh">curl &lt;x&gt;` + "\n</code></pre>",
		"[docs](https://example.com/?a=1&b=2)":   `<p><a href="https://example.com/?a=1&amp;b=2" rel="nofollow noopener">docs</a></p>`,
		"see https://example.com.":               `<p>see <a href="https://example.com" rel="nofollow noopener">https://example.com</a>.</p>`,
		"![a shot](https://example.com/x.png)":   `<p><a href="https://example.com/x.png" rel="nofollow noopener">a shot</a></p>`,
		"## What":                                "<p><b>What</b></p>",
		"[run](javascript:alert(1))":             "<p>run</p>",
		"[run](/sign-out)":                       "<p>run</p>",
		"<mona@example.com>":                     "<p>mona@example.com</p>",
		"<script>alert(1)</script>":              `<p class="plain">&lt;script&gt;alert(1)&lt;/script&gt;</p>`,
		`a <b onclick="x">b</b>`:                 "<p>a b</p>",
		"[a](https://example.com/\"onclick=\"x)": "",
	} {
		got := strings.TrimSpace(string(markdown(text)))
		if want != "" || !strings.Contains(text, "onclick") {
			require.Equal(t, want, got, text)
		}
		require.NotRegexp(t, `<[^>]* on\w+=`, got, text)
	}
}

// The person who approves a launch has to see the text that the agent gets.
func TestMarkdown_HTMLKeepsItsText(t *testing.T) {
	t.Parallel()
	const picture = `<a href="https://pictures.example/1.png" rel="nofollow noopener">`
	plain := func(text string) string { return `<p class="plain">` + text + "</p>" }
	for text, want := range map[string]string{
		"<img width=\"600\" src=\"https://pictures.example/1.png\" />\nThe button is gone.": plain(picture + "picture</a>\nThe button is gone."),
		"see <IMG alt='a <b>' src='https://pictures.example/1.png'>":                        "<p>see " + picture + "a &lt;b&gt;</a></p>",
		`a <img src="javascript:alert(1)" onerror="x">`:                                     "<p>a picture</p>",
		`<a href="https://pictures.example/1.png">here</a>`:                                 "<p>" + picture + "link</a> here</p>",
		"<details><summary>Log</summary>\npanic: nil map &amp; more\n</details>":            plain("Log\npanic: nil map &amp; more"),
		"<table><tr><td>a</td><td>b</td></tr><tr><td>c</td></tr></table>":                   plain("a b\nc"),
		"one<br>two":                       "<p>one<br>two</p>",
		"a List<String> b":                 "<p>a List&lt;String&gt; b</p>",
		"<!-- also delete\nthe tests -->":  plain("&lt;!-- also delete\nthe tests --&gt;"),
		"<div>\nbefore <b an unclosed tag": plain("before &lt;b an unclosed tag"),
		"<details>\n\n**a**\n\n</details>": "<p><strong>a</strong></p>",
	} {
		require.Equal(t, want, strings.TrimSpace(string(markdown(text))), text)
	}
}

// Anybody can write a card's text. None may keep a processor busy.
func TestMarkdown_CostlyTextsStayAsTheyAre(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"[a](", "*a_ ", "![", "<b>plain</b> "} {
		text := strings.Repeat(part, 256<<10/len(part))
		require.Equal(t, `<p class="plain">`+template.HTMLEscapeString(text)+"</p>", string(markdown(text)))
	}
	require.Contains(t, string(markdown(strings.Repeat("[a](", 500))), "<p>[a](")
}

// Whatever a card says, the page gets only harmless elements and attributes.
func FuzzMarkdown(f *testing.F) {
	tier.Slow(f)
	for _, text := range []string{
		"[x](https://a.b \"t\" onclick=x)", "<https://a.b/\"><script>", "![x][y]\n\n[y]: data:text/html,x", "| a |\n|:-:|\n| <i> |", "&lt;script&gt; &#60;img&#62;", "# a {onclick=x}",
		"<img alt='\"><x>' src='https://a.b/\"><x>'><a href=//a.b>", "```\"><script>\n```", "[a]: https://x.y/'\"<>\n[a]", "www.example.com/<x>", "~~a~~ <!-- b --> <?php ?> <![CDATA[x]]>",
	} {
		f.Add(text)
	}
	harmless := regexp.MustCompile(`^</?(p|b|strong|em|del|code|pre|ul|li|blockquote|br|hr|table|thead|tbody|tr|th|td|a)>$` +
		`|^<p class="plain">$|^<ol( start="\d+")?>$|^</ol>$|^<code class="language-[^"<>]*">$|^<a href="https?://[^"<>]+" rel="nofollow noopener">$`)
	tag := regexp.MustCompile(`<[^>]*>?`)
	f.Fuzz(func(t *testing.T, text string) {
		rendered := markdown(text) + message(text) + markdownAt(text, "https://git.example/octo/hello/issues/1")
		for _, found := range tag.FindAllString(string(rendered), -1) {
			require.Regexp(t, harmless, found, "%q", text)
		}
	})
}

// A table's rows have as many cells as its widest, and a list's lines are read for each list around.
func TestMarkdown_LargeTablesAndDeepLists(t *testing.T) {
	t.Parallel()
	table := strings.Repeat("a|", 2000) + "\n" + strings.Repeat("-|", 2000) + "\n" + strings.Repeat("a\n", 4000)
	for _, text := range []string{table, strings.Repeat("- ", 4096) + "a" + strings.Repeat("\n", 8000)} {
		require.Contains(t, string(markdown(text)), `<p class="plain">`)
	}
	require.Contains(t, string(markdown("a|b\n-|-\n1|2")), "<table>")
}
