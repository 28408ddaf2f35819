package gallery

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

var update = flag.Bool("update", false, "write the templates into docs/automations.md")

// TestAutomations in pkg/server runs each template to its result, as that page prints it.
func TestTheManualPrintsTheTemplates(t *testing.T) {
	t.Parallel()
	const path, begin, end = "../../../docs/automations.md", "<!--internal/gallery-->\n", "\n<!--/internal/gallery-->"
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
	values := &Values{Board: "b", Bot: "x", Zone: "Asia/Tokyo", Schedule: "5 7 1 * *", Answers: map[string]string{
		"column": "c", "reopen": "r", "text": "Pay ${5}", "person": "mona", "people": `@eve, o"neil,, li`, "label": "A, ${b}", "words": `Invoice, "x"`,
		"mark": "old", "patterns": "web/**, *.{css,js}", "idle": "9", "warn": "7", "close": "2 weeks", "ahead": "3",
	}}
	for _, template := range All() {
		for _, s := range template.Fill(values) {
			s.Name = ""
			text, err := s.YAML()
			require.NoError(t, err)
			require.NotRegexp(t, `team|Berlin|slack|deploy|issue:|0 9 |ana|tomorrow|a week`, text)
			for _, ask := range template.Asks {
				require.Contains(t, values.Answers, ask.Field())
				if ask.Kind != Idle { // 7 days are an example and an answer
					require.NotContains(t, text, ask.Example)
				}
			}
		}
	}
	filled := func(name string, i int) trigger.SubscriptionSpec { return Named(name).Fill(values)[i].SubscriptionSpec }
	require.Equal(t, []string{`${["eve", "o\"neil", "li"][card.number * 618 % 1000 * 3 / 1000]}`}, filled("take-turns", 0).Do.Assign)
	require.Contains(t, filled("weekly", 0).Do.Create.Title, "Pay $${5}, week ${")
	require.Equal(t, `fold(card.title).contains(fold("Invoice")) || fold(card.title).contains("\"x\"")`, filled("crashes", 0).When)
	require.Equal(t, []string{"A", "$${b}"}, filled("crashes", 0).Do.AddLabels)
	require.Equal(t, trigger.Conditions{LabelsAny: []string{"A", "${b}"}}, filled("urgent", 0).If)
	require.Equal(t, []string{"7d", "14d"}, []string{filled("stale", 0).Idle, filled("stale", 2).Idle})
	require.Equal(t, "Inactive for 7 days. Reply within 14 days to keep it open.", filled("stale", 0).Do.Comment)
	require.Equal(t, []string{"9d", "c", "r"}, []string{filled("needs-info", 2).For, filled("needs-info", 2).Do.Move, filled("needs-info", 3).Do.Move})
	require.Contains(t, filled("due-tomorrow", 0).When, `duration("72h")`)
	require.Equal(t, "This is due in 3 days.", filled("due-tomorrow", 0).Do.Comment)
}
