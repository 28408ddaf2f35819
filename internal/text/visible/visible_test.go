package visible

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTitle(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a<!-- b\n-->c<!-->d<!--->e":       "acde",
		"<div>\n```\n<!-- b -->\n```":      "<div>\n```\n\n```",
		"a<!<!-- b -->-- c -->d":           "ad",
		"a<div><!-- b\nc":                  "a<div>",
		"It fails on `<!--` in a heading.": "It fails on `<!--` in a heading.",
		"a --> b":                          "a --> b",
		"Box<T extends U>\U000E0068":       "Box<T extends U>",
	} {
		assert.Equal(t, want, Title(text), "%q", text)
	}
}

func TestMarkdownLosesWhatItHides(t *testing.T) {
	t.Parallel()
	for _, hidden := range []string{
		"<!-- secret -->",
		"[//]: # (secret)",
		"[secret]: https://a.example/",
		"[a]: https://a.example/secret",
		"[a][b]\n\n[b]: https://a.example/ 'a\nsecret'",
		"[a][a secret]\n\n[a secret]: https://a.example/",
		`[a](https://a.example/ "secret")`,
		"[a](<a secret>)",
		"[](https://a.example/secret)",
		"![secret](https://a.example/b.png)",
		`<img alt="secret" src="https://a.example/b.png">`,
		"> <a\n> title=\"secret\">b</a>",
		"<div title=\"a > secret\">\nb\n</div>",
		"<textarea><b title=\"secret\"></textarea>",
		"<do-the-secret>",
		"<? secret ?>",
		"<![CDATA[ secret ]]>",
		"```go secret\nb\n```",
		"| a |\n|---|\n| b | secret |",
		"[^a]: secret",
		"[//]: # (secret <!-- )\n\n-->",
		"```\n<!-- secret -->\n```",
	} {
		shown := Markdown("It crashes.\n\n" + hidden + "\n\nOn Linux.")
		assert.NotContains(t, shown, "secret", hidden)
		assert.Contains(t, shown, "It crashes.", hidden)
		assert.Contains(t, shown, "On Linux.", hidden)
	}
	const image = `<img width="300" alt="A picture" src="https://a.example/b.png?c=1&amp;d=2" />`
	assert.Equal(t, `<img src="https://a.example/b.png?c=1&d=2">`, Markdown(image))
}

func TestMarkdownKeepsWhatItShows(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"# A *bug* in `a[i]`\r\n\r\n1. Open [the page](https://a.example/b_(c)?d=e).\r\n2. Press <kbd>Esc</kbd>\r\n\r\n- [x] I have searched",
		"```html\n<div class=\"a b\">\n[key]: value\n```\n\n    [other]: value (x)\n",
		"> See [the docs][docs] and [that].\n\n[docs]: https://a.example/\n[that]: <https://b.example/>",
		"| Name | Größe |\n|:--|--:|\n| a \\| b | `c \\| d` |",
		"<details><summary>The log</summary>\n\nat Object.<anonymous> of List<String> &amp; \\*more\\*\n\n</details>",
		"![](https://a.example/b.png) <https://a.example/> <mona@a.example> a[^note]\n\n[^note]: Only on 日本語 systems.",
		"if a < b and c > d, then x | y ~~fails~~  \nagain\\\nand again",
	} {
		assert.Equal(t, text, Markdown(text))
	}
}
