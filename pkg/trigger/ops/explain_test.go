package ops_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// docs/reference/explain.md has each answer, with its meaning.
func TestAnswersAreDocumented(t *testing.T) {
	t.Parallel()
	found := func(text, pattern string) (all []string) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			all = append(all, m[1])
		}
		return all
	}
	source, err := os.ReadFile("explain.go")
	require.NoError(t, err)
	answers := found(string(source), `(?m)^\tAnswer\w+ +Answer = "([a-z_]+)"$`)
	require.Contains(t, answers, string(ops.AnswerFired))
	results := manual.Read(t, "docs/reference/explain.md").Section(t, "Results")
	firstCells := found(results, "(?m)^\\| (`[^|]+`) \\| \\w")
	require.ElementsMatch(t, answers, found(strings.Join(firstCells, " "), "`([a-z_]+)`"))
}
