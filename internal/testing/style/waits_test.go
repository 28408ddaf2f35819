package style_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
)

// Only the table, the checks that begin or end a wait, and queries need a waiting reason's constant.
func TestFewFilesNameAWaitingReason(t *testing.T) {
	t.Parallel()
	var names []string
	for _, cause := range waitcause.All() {
		if cause.State == waitcause.Waiting {
			names = append(names, strings.ReplaceAll(string(cause.Code), "_", ""))
		}
	}
	constant := regexp.MustCompile(`Reason(?i:` + strings.Join(names, "|") + `)\b`)
	comment := regexp.MustCompile(`(?m)^\s*//.*`)
	files := []string{"internal/model/waitcause/table.go"}
	repository := os.DirFS("../../..")
	for _, root := range []string{"cmd", "internal", "pkg"} {
		require.NoError(t, fs.WalkDir(repository, root, func(path string, _ fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case slices.Contains([]string{"internal/testing", "internal/tools", "internal/testing/storetest"}, path):
				return fs.SkipDir
			case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"):
				return nil
			}
			text, err := fs.ReadFile(repository, path)
			if constant.Match(text) && constant.Match(comment.ReplaceAll(text, nil)) {
				files = append(files, path)
			}
			return err
		}))
	}
	require.Contains(t, files, "pkg/trigger/wait.go")
	require.LessOrEqual(t, len(files), 20, "ask waitcause.Of for a property instead: %v", files)
}
