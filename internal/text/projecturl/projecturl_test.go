package projecturl

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAReleaseUsesItsTag(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"v0.7.0", "v1.12.0-rc.1"} {
		require.Equal(t, "https://github.com/triggerd/triggerd/blob/"+version+"/deploy/nginx.conf", FileURL(version, "deploy/nginx.conf"))
		require.Equal(t, "https://raw.githubusercontent.com/triggerd/triggerd/"+version+"/docs/triggers.schema.json", SchemaURL(version, "https://example.com"))
	}
}

func TestOtherBuildsHaveNoTag(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"", "dev", "4af731ea", "v0.7.0-12-g4af731ea", "v0.7.0-dirty", "v0.7.0+dirty", "v0.0.0-20261231004205-4af731ea0123"} {
		require.Equal(t, "https://github.com/triggerd/triggerd/blob/main/LICENSE", FileURL(version, "LICENSE"))
		require.Equal(t, "https://example.com/triggers.schema.json", SchemaURL(version, "https://example.com"))
	}
}

func TestSchemaURLOfAServer(t *testing.T) {
	t.Parallel()
	for server, want := range map[string]string{
		"https://example.com/tools/triggerd/":  "https://example.com/tools/triggerd/triggers.schema.json",
		"https://mona:secret@example.com?t=42": "https://example.com/triggers.schema.json",
		"":                                     "http://localhost:8080/triggers.schema.json",
	} {
		require.Equal(t, want, SchemaURL("dev", server))
	}
}

func TestWithoutSchemaLine(t *testing.T) {
	t.Parallel()
	const file = "# Rules\ntriggers: []\n"
	require.Equal(t, file, WithoutSchemaLine(SchemaLine("https://example.com/s.json")+file))
	require.Equal(t, file, WithoutSchemaLine(file))
}
