package disarm

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer/html"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// visible shows each joiner as a degree sign.
func visible(s string) string { return strings.ReplaceAll(s, joiner, "°") }

var markdownCases = map[string]string{
	"Ask @mona, (@octo/team) or \\@sam.":        "Ask @°mona, (@°octo/team) or \\@°sam.",
	"@a @b _@c_ @@d":                            "@°a @°b _@°c_ @°d",
	"&#64;mona &commat;mona":                    "&amp;#64;mona &amp;commat;mona",
	"[p](https://npm.example/@scope/p) @mona":   "[p](https://npm.example/%40scope/p) @°mona",
	"![shot](https://a.example/i.png) !![x][r]": "[shot](https://a.example/i.png) [x][r]",
	"[[https://a.example/i.png]]":               "[°[https://a.example/i.png]]",
	`<img src="https://a.example/i"> <!-- x`:    `&lt;img src="https://a.example/i"> &lt;!-- x`,
	"<div>\n```\n\n```\n@mona\n```":             "&lt;div>\n```\n\n```\n@°mona\n```\n```",
	"| a | b |\n|---|---|\n| `x | @mona` |":     "| a | b |\n|---|---|\n| `x | @°mona` |",
	"Fixes #12, closes: octo/hello#3":           "F°ixes #12, c°loses: octo/hello#3",
	"**Resolved** GH-4. Reopens !5":             "**R°esolved** GH-4. R°eopens !5",
	"fix [it](https://h.example/o/r/issues/7)":  "f°ix [it](https://h.example/o/r/issues/7)",
	"completes ENG-12\n```\nfixes\n#1\n```":     "c°ompletes ENG-12\n```\nf°ixes\n#1\n```",
	"/fix it\n/close\n  /lgtm\r\n":              "/°fix it\n/°close\n  /°lgtm\r\n",
	"Hi,\n@a, @b **/fix** it":                   "Hi,\n@°a, @°b **/°fix** it",
	"```\n@bot /fix\n```":                       "```\n@bot /°fix\n```",
	"`/fix` now":                                "`/°fix` now",
	`[\[a.png]] \[\[b.png]]`:                    `[°\[a.png]] \[°\[b.png]]`,
	"[^1]: a\n\n    ![x](y) @mona":              "[^1]: a\n\n    [x](y) @°mona",
	"term\n: a\n\n    ![x](y) @mona":            "term\n: a\n\n    [x](y) @°mona",
	"$$\n```\n$$\n![x](y)\n```":                 "$$\n```\n$$\n[x](y)\n```",
	"$a`$ ![x](y) `":                            "$a`$ [x](y) `",
	"Use `[skip ci]`.\n\n\nskip-checks: true":   "Use `[°skip ci]`.\n\n\ns°kip-checks: true",
	"~~~~\n```\nopen":                           "~~~~\n```\nopen\n~~~~",
}

func TestMarkdown(t *testing.T) {
	t.Parallel()
	for in, want := range markdownCases {
		require.Equal(t, want, visible(Markdown(in)))
		for _, out := range []string{Markdown(in), Plain(in, ""), Literal(in), "@maria " + After("@maria ", in)} {
			require.Empty(t, tracker.TypedCommands(out), out)
		}
	}
}

func TestMarkdown_KeepsOrdinaryText(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"## Summary\n\n1. **Fixed** the login, see #12.\n2. [Docs](https://a.example/fix/issues/3?a=1&b=2), <https://a.example>\n\n- [x] a < b & c",
		"Mail dev@example.com about `@types/node` and `<img>`.",
		"```python\n@cache\ndef f(): return a[[0]] <b &amp; '![x](y)'\n```\n\n    @indented",
		"It costs $5.\n`$HOME`: see `@a`\n\n```\n$$\n: <b>\n@c\n```",
		"/usr/bin/make ran on triggerd/agent/fix-1\n/fix.go is a file",
	} {
		require.Equal(t, text, Markdown(text))
	}
}

func TestPlain(t *testing.T) {
	t.Parallel()
	require.Equal(t, "F°ix #1 for `@°mona` <b>\n/°fix", visible(Plain("Fix #1 for `@mona` <b>\n/fix", "")))
	for _, want := range []string{
		"fix: UTF-8 names are cut short", "fix: CVE-2025-1234 in the parser", "Fix SHA-256 sums\n\nThis fixes ISO-8601 too.", "fix: high-5 emoji",
		"fix(ui)!: X-1 header", "feat: #12", "fix: #°12 again, see #13", "hotfix: octo/hello#°3", "fix: GH-°4", "fix: ENG-°12", "F°ix ENG-12",
		"fix: https://h.example/o/r/issues/°7", "fix: c°lose #1\n\nf°ix: #2",
	} {
		got := Plain(strings.ReplaceAll(want, "°", ""), "ENG")
		require.Equal(t, want, visible(got))
		require.Equal(t, got, Plain(got, "ENG"), "a title is disarmed again as a subject")
	}
	require.Equal(t, "fix: ENG-12", Plain("fix: ENG-12", ""))
}

// Whatever the text, a renderer that allows HTML finds no image in it, and text that follows it is a paragraph.
func FuzzMarkdown(f *testing.F) {
	for in := range markdownCases {
		f.Add(in)
	}
	renderer := goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithRendererOptions(html.WithUnsafe()))
	f.Fuzz(func(t *testing.T, in string) {
		out := Markdown(in)
		var page bytes.Buffer
		require.NoError(t, renderer.Convert([]byte(out+"\n\nEnd."), &page))
		require.NotContains(t, page.String(), "<img")
		require.Contains(t, page.String(), "<p>End.</p>")
		require.Empty(t, tracker.ParseCommand(out).Name)
	})
}
