package disarm

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer/html"

	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestDescription(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{"<!-- Say why:\r\n\r\n```\r\n-->\r\n## Why\r\n- [x] Tests<!-- all -->\r\n- [ ] Docs", "## Why\n- [x] Tests\n- [ ] Docs"},
		{"`<!-- a -->`\n```\n<!-- b -->\n<details>\n```", "`<!-- a -->`\n```\n<!-- b -->\n<details>\n```"},
		{"a <!-- b\n\nc<!-- d -->\n\n<!-- e", "a &lt;!-- b\n\nc\n\n&lt;!-- e"},
		{"@<!-- -->mona !<!-- -->[a](b) fi<!-- -->xes #<!-- -->1\n<!-- -->/close", "@°mona [a](b) f°ixes #1\n/°close"},
		{"<<!-- -->img src=a> <!<!-- -->-- a", "&lt;img src=a> &lt;!-- a"},
		{"<details>\n    <summary>\n<b>Log</b>\n</summary>\n```\n@a\n\n<b>\n```\n</details>\nb", "<details><summary>Log</summary>\n\n```\n@a\n\n<b>\n```\n\n</details>\n\nb"},
		{"<DETAILS id=a open>/close</DETAILS>", "<details open>\n\n/°close\n\n</details>"},
		{"<details><summary>`@mona <img src=a>` fi<b>xes #1</summary>", "<details><summary>`@°mona &lt;img src=a>` f°ixes #1</summary>\n\n</details>"},
		{"<details>\n<details><summary>a\n\n```\n</details>", "<details>\n\n<details>\n\n&lt;summary>a\n\n```\n</details>\n```\n\n</details>\n\n</details>"},
		{"</details>\n\nUse <details> and </details>.", "&lt;/details>\n\nUse &lt;details> and &lt;/details>."},
		{"<details>\n$$\n</details>", "<details>\n\n°$$\n\n</details>"},
	} {
		assert.Equal(t, c[1], visible(Description(c[0])), c[0])
	}
}

func TestDescription_RandomTextsStayDisarmed(t *testing.T) {
	t.Parallel()
	pieces := []string{
		"\n<details>", "\n<details><summary>", "</details>", "<summary>", "</summary>", "&lt;details>", "&lt;/details>", "<!--", "-->", "<!-- -->",
		"\n", "\n\n", "\r", "  ", "\t", "`", "\n```", "~~~", "> ", "- ", `\`, "<", "<b>", "!", "[a](b)", "[a]: ", "<img src=a>", " @", " @mona", "mona", "/fix ", "\n|-|\n",
	}
	renderer := goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithRendererOptions(html.WithUnsafe()))
	code := regexp.MustCompile(`(?s)<code.*?</code>`)
	armed := regexp.MustCompile(`<img|<!--|\W@mona`)
	random := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		var in, page strings.Builder
		for range random.IntN(20) {
			in.WriteString(pieces[random.IntN(len(pieces))])
		}
		out := Description(in.String())
		require.NoError(t, renderer.Convert([]byte(out+"\n\nEnd."), &page))
		shown := code.ReplaceAllString(page.String(), "x")
		require.NotRegexp(t, armed, shown, "%q", &in)
		require.True(t, strings.HasSuffix(shown, "<p>End.</p>\n"), "%q", &in)
		require.Equal(t, strings.Count(shown, "<details"), strings.Count(shown, "</details"), "%q", &in)
		require.Equal(t, strings.Count(shown, "<summary"), strings.Count(shown, "</summary"), "%q", &in)
		require.Empty(t, tracker.ParseCommand(out).Name, "%q", &in)
	}
}
