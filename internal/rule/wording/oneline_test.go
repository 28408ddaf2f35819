package wording

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuestionLine(t *testing.T) {
	t.Parallel()
	for request, want := range map[string]string{
		"Run `rm **a**`?\n\nIt is not allowed.":                   "Run `rm **a**`?",
		"Edit `a.go`?\n\n```diff\n+x\n```":                        "Edit `a.go`?",
		"Allow this command?\n\n```\nmake\n```\n\nAnswer **yes**": "Allow this command? `make`",
		"Allow this command?\n\n```\nls\n\nrm a\n```":             "Allow this command? `ls` …",
		"The check failed.\n\n```\nok\nFAIL\n```":                 "The check failed.",
	} {
		require.Equal(t, want, QuestionLine(request, true))
	}
	require.Equal(t, "Two ways. Which one?", QuestionLine("Two ways.\n\n**Which** one?", false))
	require.True(t, strings.HasSuffix(QuestionLine(strings.Repeat("word ", 100), false), "…"))
}
