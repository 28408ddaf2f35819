package deliver

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInstalledDir(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"web/node_modules/a/node_modules/b/index.js": "web/node_modules",
		"node_modules":              "node_modules",
		"env/pyvenv.cfg":            "env",
		"target/CACHEDIR.TAG":       "target",
		"api/vendor/modules.txt":    "api/vendor",
		"src/app.egg-info/PKG-INFO": "src/app.egg-info",
		"tool/node_modules.js":      "",
		"my_node_modules/a.js":      "",
		"internal/cache/cache.go":   "",
		"src/vendor/invoice.go":     "",
		"src/target/arm.rs":         "",
	} {
		require.Equal(t, want, installedDir(file), file)
	}
}

func TestDescribeBulk(t *testing.T) {
	t.Parallel()
	var added []string
	for i := range addedFilesMax {
		added = append(added, fmt.Sprint("icons/", i))
	}
	require.Empty(t, describeBulk(added, nil))
	added = append(added, ".yarn/cache/a.zip")
	require.Equal(t, "installed packages or caches in .yarn/cache, and 1001 files, which is more than 1000, in .yarn, icons", describeBulk(added, nil))
	require.Empty(t, describeBulk(added, map[string]bool{".yarn/cache": true, "icons/0": true}))
}
