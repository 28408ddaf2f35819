package gallery

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "write the templates into docs/automations.md")

// TestAutomations in pkg/server runs each template to its result, as that page prints it.
func TestTheManualPrintsTheTemplates(t *testing.T) {
	t.Parallel()
	const path, begin, end = "../../docs/automations.md", "<!--internal/gallery-->\n", "\n<!--/internal/gallery-->"
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	before, rest, _ := strings.Cut(string(page), begin)
	printed, after, found := strings.Cut(rest, end)
	require.True(t, found)
	var want strings.Builder
	for _, template := range All() {
		fmt.Fprintf(&want, "\n## %s\n\n%s\n\n```yaml\n%s```\n", template.Title, template.About, template.File)
	}
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(before+begin+want.String()+end+after), 0o600))
		return
	}
	require.Equal(t, want.String(), printed, "edit templates.yaml, and run make docs")
}

func TestFillLeavesNoExample(t *testing.T) {
	t.Parallel()
	values := &Values{Board: "b", Bot: "x", Zone: "Asia/Tokyo", Answers: map[Kind]string{Column: "c", Text: "Pay ${5}", Person: "mona", People: `@eve, o"neil,, li`}}
	for _, template := range All() {
		for _, s := range template.Fill(values) {
			s.Name = ""
			text, err := s.YAML()
			require.NoError(t, err)
			require.NotRegexp(t, `team|Berlin|slack|deploy|issue:`, text)
			for _, ask := range template.Asks {
				require.Contains(t, template.File, ask.Example)
				require.NotContains(t, text, ask.Example)
			}
		}
	}
	require.Equal(t, []string{`${["eve", "o\"neil", "li"][card.number % 3]}`}, Named("take-turns").Fill(values)[0].Do.Assign)
	require.Contains(t, Named("weekly").Fill(values)[0].Do.Create.Title, "Pay $${5}, week ${")
}
