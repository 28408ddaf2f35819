package cli

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestVersion_IsTheChangelogsNewest(t *testing.T) {
	t.Parallel()
	_, releases, _ := strings.Cut(manual.Read(t, "CHANGELOG.md").Text, "\n## ")
	newest := strings.Fields(releases)[0]
	require.Contains(t, command(t, "version").out, "triggerd v"+newest+"-dev ")
}

func TestVersion_IsThatOfTheHeartbeat(t *testing.T) {
	t.Parallel()
	require.Equal(t, strconv.Itoa(trigger.ReleaseCurrent), strings.Split(newestVersion, ".")[1])
}

func TestServe_DoesNotStartBesideAnOlderRelease(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	older := &trigger.Replica{Name: "old", Revision: 1, At: store.Now().Add(time.Hour), Version: "v0.11.0"}
	require.NoError(t, store.Replicas().Save(t.Context(), older))
	// Without the check, the missing certificate would end the start.
	got := command(t, "serve", "--mongo-uri", testdb.URI(t), "--database", store.Database().Name(), "--listen", "127.0.0.1:0", "--tls-cert", "none", "--tls-key", "none")
	require.Contains(t, got.err, "the replica old runs release 0.11")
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
