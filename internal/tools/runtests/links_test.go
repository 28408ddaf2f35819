package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunTool_LinksAgainOnlyAfterAChange(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	const dependency = "package q\n\n//go:noinline\nfunc Works() bool { return "
	inModule(t, map[string]string{
		"q/q.go":      dependency + "true }\n",
		"p/p_test.go": "package p\n\nimport (\"testing\"; \"" + module + "/q\")\n\nfunc TestWorks(t *testing.T) { if !q.Works() { t.Fail() } }\n",
	})
	run := func(passes bool) os.FileInfo {
		results := runSteps(t.Context(), options{self: self, cache: "off"}, []step{{name: "only", packages: []string{"./p"}}}, t.Output())
		require.Equal(t, passes, allPassed(results))
		require.Len(t, results[0].costs, 1, "the binary has run")
		kept, err := filepath.Glob(linkedDir + "/only/*/*")
		require.NoError(t, err)
		require.Len(t, kept, 1)
		info, err := os.Stat(kept[0])
		require.NoError(t, err)
		return info
	}
	first := run(true)
	require.Equal(t, first.ModTime(), run(true).ModTime())

	require.NoError(t, os.WriteFile("q/q.go", []byte(dependency+"false }\n"), 0o600))
	require.NotEqual(t, first.Name(), run(false).Name())
}
