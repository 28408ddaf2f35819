package main

import (
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestSourcesID_ChangesOnlyWithWhatIsBuilt(t *testing.T) {
	t.Parallel()
	with := func(changed string) string {
		root := fstest.MapFS{"go.mod": {}, "go.sum": {}, "cmd/main.go": {}, "docs/triggers.md": {}, "internal/a.go": {}, "pkg/a_test.go": {}}
		root[changed] = &fstest.MapFile{Data: []byte("changed")}
		id, err := sourcesID(root)
		require.NoError(t, err)
		return id
	}
	unchanged := with("README.md")
	for _, name := range []string{"docs/triggers.md", "pkg/a_test.go", "pkg/new_test.go"} {
		require.Equal(t, unchanged, with(name), name)
	}
	for _, name := range []string{"go.mod", "go.sum", "cmd/main.go", "internal/new.go", "internal/prompt.md", "pkg/app.css", "docs/examples/main.go"} {
		require.NotEqual(t, unchanged, with(name), name)
	}
}

// This program can't import those packages, because it runs before any module is downloaded.
func TestTheVariablesAreThoseThatTestsRead(t *testing.T) {
	t.Parallel()
	require.Equal(t, inputs.EnvSources, envSources)
	require.Equal(t, tier.EnvVariants, envVariants)
}
