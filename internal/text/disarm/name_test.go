package disarm_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/util"

	"github.com/triggerd/triggerd/internal/text/disarm"
)

func TestAnOrdinaryNameStaysAsItIs(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Mona L.", "#51", "O'Brien", "R&D", "[EXT] Bo", "needs_more_info", "Urgent*", "Q1/Q2: a < b", `CORP\bo`, "שלום"} {
		assert.Equal(t, name, disarm.Name(name))
	}
}

func TestANameIsTextInMarkdown(t *testing.T) {
	t.Parallel()
	markdown := goldmark.New(goldmark.WithExtensions(extension.GFM))
	for _, name := range []string{
		"[click](https://x.example)", "![a](//x.example/a.png)", "[a]: /x", "[click]", "<https://x.example>", "HTTP://x.example", "www.x.example",
		"bo@x.example", "<b>Eve</b>", "<!-- a -->", "&amp;", "**a**", "_a_", "__a__", "~~a~~", "`a`", "```", `\*a\*`, `a\`,
		"# a", "> a", "- a", "* a", "1. a", "---", "***",
	} {
		for _, after := range []string{"", "(/x)"} {
			var html bytes.Buffer
			require.NoError(t, markdown.Convert([]byte(disarm.Name(name)+after), &html))
			want := "<p>" + string(util.EscapeHTML([]byte(name+after))) + "</p>\n"
			assert.Equal(t, want, strings.ReplaceAll(html.String(), "\u2060", ""))
		}
	}
}
