package disarm

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLiteral(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]string{
		"first_name-2 in src/a.go":       "first_name-2 in src/a.go",
		"https://example.com/a_b_/*?x=1": "https://example.com/a_b_/*?x=1",
		"**a** _b_ `c` [d](e) \\":        "\\*\\*a\\*\\* \\_b\\_ \\`c\\` \\[d\\](e) \\\\",
		"`@mona` ![](x) <img>":           "\\`@\u2060mona\\` !\\[\\](x) &lt;img>",
		"# a\n- b\n  1. c\n> d\n---":     "\\# a\n\\- b\n1\\. c\n\\> d\n\\---",
		"#12 and 3.5 - 1":                "#12 and 3.5 - 1",
		"/fix closes #2":                 "/\u2060fix c\u2060loses #2",
	} {
		require.Equal(t, want, Literal(value))
	}
}

func TestAfter(t *testing.T) {
	t.Parallel()
	const text = "```\n@mona\n```"
	require.Equal(t, text, After("Result:\n\n", text))
	for _, before := range []string{"Result: ", "```\n\n", "<details>\n\n"} {
		require.NotContains(t, After(before, text), "@mona", before)
	}
}

func TestAProfileOnLinearMentionsNobody(t *testing.T) {
	t.Parallel()
	const others = " https://linear.app/acme/issue/ENG-1 https://example.com/acme/profiles/ana"
	for _, disarm := range []func(string) string{Literal, Markdown} {
		require.Equal(t, "https://linear.app/acme/%70rofiles/ana"+others, disarm("https://linear.app/acme/profiles/ana"+others))
	}
}
