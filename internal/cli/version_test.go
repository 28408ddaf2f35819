package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func TestVersion_IsTheChangelogsNewest(t *testing.T) {
	t.Parallel()
	_, releases, _ := strings.Cut(manual.Read(t, "CHANGELOG.md").Text, "\n## ")
	newest := strings.Fields(releases)[0]
	require.Contains(t, command(t, "version").out, "triggerd v"+newest+"-dev ")
}

func TestVersion_AlwaysHasANumber(t *testing.T) {
	t.Parallel()
	const dev = "v" + newestVersion + "-dev"
	for built, want := range map[string]string{
		"62c81dde-dirty":                     dev + "+62c81dde-dirty",
		"v0.0.0-20270104223000-62c81dde0000": dev + "+20270104223000-62c81dde0000",
		"v0.12.0":                            "v0.12.0",
		"v0.12.0-3-g62c81dde":                "v0.12.0-3-g62c81dde",
		"1.2.3":                              "1.2.3",
	} {
		assert.Equal(t, want, numberedVersion(built))
	}
}
