package style_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The tests that docs/dev/guarantee-tests.md and internal/tools/ablate/guards.md name exist. `make test-all` runs
// a test of each guarantee and of each guard.
func TestGuaranteesHaveTheirTests(t *testing.T) {
	t.Parallel()
	have := make(map[string]bool)
	inMakeTest := make(map[string]bool)
	tests := regexp.MustCompile(`(?m)^func (?:\(.*?\) )?(Test\w+)\(.*\n(\ttier\.Soak\()?`)
	require.NoError(t, filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range tests.FindAllStringSubmatch(string(text), -1) {
			have[m[1]] = true
			if m[2] == "" && !strings.HasPrefix(m[1], "TestSoak") {
				inMakeTest[m[1]] = true
			}
		}
		return err
	}))
	for _, name := range []string{"docs/dev/guarantee-tests.md", "internal/tools/ablate/guards.md"} {
		text, err := os.ReadFile("../../../" + name)
		require.NoError(t, err)
		testName := regexp.MustCompile("`(?:[a-z0-9/]+:\\s+)?(?:Test\\w+/)?(Test\\w+)`")
		named := testName.FindAllStringSubmatch(string(text), -1)
		require.Greater(t, len(named), 40)
		for _, m := range named {
			require.True(t, have[m[1]], "%s is named in %s", m[1], name)
		}
		for line := range strings.Lines(string(text)) {
			if listed := testName.FindAllStringSubmatch(line, -1); listed != nil {
				runs := slices.ContainsFunc(listed, func(m []string) bool { return inMakeTest[m[1]] })
				require.True(t, runs, "%s: `make test-all` runs none of %s", name, line)
			}
		}
	}
}

// Comments cite a guarantee by its number and its name: "(E1, no lost changes)".
func TestGuaranteesHaveOneName(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../docs/guarantees.md")
	require.NoError(t, err)
	names := make(map[string]string)
	for _, m := range regexp.MustCompile(`(?m)^### ([AETRW]\d+)\n\n\*([^*]+)\.\* `).FindAllStringSubmatch(string(text), -1) {
		names[m[1]] = strings.ToLower(m[2][:1]) + m[2][1:]
	}
	require.Len(t, names, 76)
	tests, err := os.ReadFile("../../../docs/dev/guarantee-tests.md")
	require.NoError(t, err)
	for id := range names {
		require.Regexp(t, `(?m)^\| \[`+id+"\\].* \\| `Test", string(tests), "%s has no tests in guarantee-tests.md", id)
	}
	cited := regexp.MustCompile(`\(([AETRW]\d+),\s(?:// )?([a-z][^();]+)[);]`)
	require.NoError(t, filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range cited.FindAllStringSubmatch(string(text), -1) {
			require.Equal(t, names[m[1]], regexp.MustCompile(`\s+(//)?\s*`).ReplaceAllString(m[2], " "), "%s cites %s", path, m[1])
		}
		return err
	}))
}
