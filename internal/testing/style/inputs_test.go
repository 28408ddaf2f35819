package style_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// compiles matches a call of the go command that reads the repository's sources.
var compiles = regexp.MustCompile(`"go", [^\n]*"(build|list|run|test|tool)"`)

// Otherwise Go's test cache would repeat such a test's result after the sources have changed.
func TestTestsThatRunGoDeclareTheirInputs(t *testing.T) {
	t.Parallel()
	root := os.DirFS("../../..")
	callers := 0
	for _, dir := range []string{"cmd", "internal", "pkg"} {
		require.NoError(t, fs.WalkDir(root, dir, func(name string, _ fs.DirEntry, err error) error {
			isTestCode := strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "internal/testing/")
			if err != nil || !isTestCode || !strings.HasSuffix(name, ".go") {
				return err
			}
			source, err := fs.ReadFile(root, name)
			text := string(source)
			isSoak := strings.HasPrefix(text, "//go:build soak") // the soak never uses the cache
			if !isSoak && strings.Contains(text, `"os/exec"`) && compiles.MatchString(text) {
				callers++
				declares := strings.Contains(text, "inputs.GoSources(")
				assert.True(t, declares, "%s runs go: call inputs.GoSources first", name)
			}
			return err
		}))
	}
	require.Greater(t, callers, 3)
}
