package style_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The tests that docs/dev/guarantee-tests.md and internal/tools/ablate/guards.md name exist.
func TestGuaranteesHaveTheirTests(t *testing.T) {
	t.Parallel()
	have := make(map[string]bool)
	tests := regexp.MustCompile(`(?m)^func (?:\(.*?\) )?(Test\w+)\(`)
	require.NoError(t, filepath.WalkDir("../../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		text, err := os.ReadFile(path)
		for _, m := range tests.FindAllStringSubmatch(string(text), -1) {
			have[m[1]] = true
		}
		return err
	}))
	for _, name := range []string{"docs/dev/guarantee-tests.md", "internal/tools/ablate/guards.md"} {
		text, err := os.ReadFile("../../../" + name)
		require.NoError(t, err)
		named := regexp.MustCompile("`(?:[a-z0-9/]+:\\s+)?(?:Test\\w+/)?(Test\\w+)`").FindAllStringSubmatch(string(text), -1)
		require.Greater(t, len(named), 40)
		for _, m := range named {
			require.True(t, have[m[1]], "%s is named in %s", m[1], name)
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
	require.Len(t, names, 60)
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
