package tracker

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func TestTyped_LeavesOutWhatOthersWrote(t *testing.T) {
	t.Parallel()
	const footer = "—\nReply to this email directly, view it on GitHub, or unsubscribe.\nYou are receiving this because you commented."
	for name, comment := range map[string]string{
		"a quote reply":       "> Which branch?\n> \n> main or dev\n\nmain",
		"Forgejo's reply":     "@bot wrote in https://git.example.com/octo/hello/issues/7#issuecomment-2041:\n\n> Which branch?\n\nmain",
		"a quotation below":   "main\n\n> Which branch?",
		"a marker":            "main\n\n<!-- linear:isThreadRoot -->",
		"hidden lines":        "<!-- a\n```\nb -->main<!-- c -->\n<!-- to the end\nd",
		"a quoted mail":       "main\nOn Mon, May 4, 2026 at 9:12 AM Bot <bot@example.com> wrote:\n> Which branch?\n>\n> —",
		"a wrapped sentence":  "main\n\nOn Mon, May 4, 2026 at 9:12 AM Bot <\nbot@example.com> wrote:\n\n> Which branch?\n\n-- \nMona\nACME",
		"another language":    "main\n\nAm 04.05.2026 um 09:12 schrieb Bot ***@***.***>:\n\n> Which branch?",
		"no address":          "main\n\nOn Monday, Bot wrote:\n> Which branch?",
		"below the mail":      "On 4 May 2026, Bot ***@***.***> wrote:\n> Which branch?\n\nmain\n--\nMona",
		"an unquoted mail":    "main\n\nOn 4 May 2026, Bot ***@***.***> wrote:\n Which branch?\n\n" + footer,
		"headers":             "main\n\n________________________________\nFrom: Bot ***@***.***>\nSent: Monday\n\nWhich branch?",
		"an original message": "main\n-----Original Message-----\nWhich branch?",
		"a footer":            "main\n\n" + footer,
		"a signature":         "main\n\n--\nMona",
		"a phone":             "main\n\nSent from my iPhone\n\n> On 4 May 2026, at 09:12, Bot ***@***.***> wrote:\n> Which branch?",
	} {
		require.Equal(t, "main", Typed(comment), name)
		require.Equal(t, "main", Typed(strings.ReplaceAll(comment, "\n", "\r\n")), name)
	}
	require.Equal(t, "release-2026", Typed("release-2026\nOn 4 May 2026, Bot ***@***.***> wrote:\n> Which branch?"))
	require.Equal(t, "yes\nno", Typed("> Tests?\nyes\n> Docs?\nno"))
}

func TestTyped_KeepsWhatThePersonWrote(t *testing.T) {
	t.Parallel()
	for _, comment := range []string{
		"Run this:\n````sh\n> npm test\n```\n<!-- kept -->\n-- \n````\nand report.",
		"Keep the `<!-- more -->` tag, and an open <!-- too.",
		"Use version\n>= 1.2",
		"Output:\n\n    > npm test",
		"Plan\n--\nFirst this.\n\n---\nThen that.\n\n—\nOr not.",
		"On Monday, Sam wrote:\nuse the cache",
		"@sam wrote in https://git.example.com/octo/hello/issues/7:\nuse the cache",
		"Since 2026, ask @mona about lib@1.2:\n- the cache",
		"From: the main branch\nTo: the release branch",
		"It fails.\nSent from my phone, the request times out",
	} {
		require.Equal(t, comment, Typed(comment))
	}
}

func TestTypedCommand(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string]Command{
		"`/fix`":                                {"fix", ""},
		"\u200b`/fix`: the `cache`":             {"fix", "the `cache`"},
		"```/fix src/*.go```":                   {"fix", "src/*.go"},
		"*/fix it*":                             {"fix", "it"},
		"**/fix** it":                           {"fix", "it"},
		"> /review\r\n\r\n/fix it":              {"fix", "it"},
		"> It fails.\n/fix":                     {"fix", ""},
		"<!-- template -->\n/fix it <!-- x -->": {"fix", "it"},
		"> /fix":                                {},
		"> /fix\n\nWhy?":                        {},
		"> a <!--\n/fix\n-->":                   {},
		"<!--\n/fix\n-->":                       {},
		"<!--\n/fix":                            {},
		"```\n/fix\n```\nstarts the agent":      {},
		"Type this:\n\n`/fix`":                  {},
		"**/fix/** is ignored":                  {},
		"On 4 May 2026, Eve <e@example.com> wrote:\n/fix": {},
	} {
		require.Equal(t, want, TypedCommand(comment), "%q", comment)
	}
	require.Equal(t, Command{"fix", "use the cache"}, TypedCommand(manual.Example(t, "docs/reference/input.md", "> /deploy")))
}
