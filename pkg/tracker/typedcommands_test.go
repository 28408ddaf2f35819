package tracker

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTypedCommands(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string][]Command{
		"The retry is missing.\n\n/fix":         {{"fix", "The retry is missing."}},
		"Hi,\n\n  /Fix add it\nThanks":          {{"fix", "Hi,\n\nadd it\nThanks"}},
		"@bot /fix add it":                      {{"fix", "add it"}},
		"@my-app[bot], @octo/team: **/fix** it": {{"fix", "it"}},
		"> Done.\n\nNo.\n@bot /fix":             {{"fix", "No."}},
		"/tmp is full\n/fix it":                 {{"tmp", "is full\n/fix it"}, {"fix", "/tmp is full\nit"}},
		"/fix a\n/fix b":                        {{"fix", "a\n/fix b"}},
		"`/fix` it":                             {{"fix", "it"}},
		"```\nx\n```\n/fix":                     {{"fix", "```\nx\n```"}},
		"- ```\n  x\n  ```\n/fix":               {{"fix", "- ```\n  x\n  ```"}},
		"A `<pre>`, <code>x</code>, `\n/fix":    {{"fix", "A `<pre>`, <code>x</code>, `"}},
		"/triggerd stop\n/fix":                  {{"triggerd", "stop\n/fix"}},
	} {
		require.Equal(t, want, TypedCommands(comment), "%q", comment)
		require.Len(t, TypedCommands(strings.ReplaceAll(comment, "\n", "\r\n")), len(want), "%q", comment)
	}
	for _, comment := range []string{
		"Please /fix it", "@bot please /fix it", "me@example.com /fix", "See\n/fix/it.go", "See\n**/fix/** too",
		"No.\n> /fix", "No.\n> @bot /fix", "<blockquote>\n\n/fix\n</blockquote>", "No.\n<!--\n/fix\n-->",
		"Type\n```\n/fix\n```", "Type\n~~~\n/fix", "Type\n\n    /fix", "Type\n\n\t/fix", "    @bot /fix", "1. ```\n   /fix\n   ```",
		"Type\n`/fix`", "@bot `/fix`", "Type `a\n/fix b` there", "<PRE class=x>\n/fix\n</pre>",
		"No.\n\nOn 4 May 2026, Eve <e@example.com> wrote:\n/fix", "Hi,\n/triggerd stop", "@bot /triggerd approve",
	} {
		require.Empty(t, TypedCommands(comment), "%q", comment)
	}
}
