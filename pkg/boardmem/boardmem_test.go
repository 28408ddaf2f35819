package boardmem

import (
	"bytes"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// Package storeports detects the extras at run time, and would not notice that ports lacks it.
func TestStoreHasEveryExportedMethod(t *testing.T) {
	t.Parallel()
	for method := range reflect.TypeFor[*store]().Methods() {
		_, ok := reflect.TypeFor[*Store]().MethodByName(method.Name)
		assert.True(t, ok, "add %s to ports", method.Name)
	}
}

// To instantiate the store's generic types takes the compiler ten seconds, in each of about sixty packages.
func TestImportersCompileNoGenerics(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	inputs.GoSources(t)
	list := exec.CommandContext(t.Context(), "go", "list", "-export", "-f", "{{.Export}}", "./testdata/importer")
	list.Stderr = t.Output()
	path, err := list.Output()
	require.NoError(t, err)
	archive, err := os.ReadFile(strings.TrimSpace(string(path)))
	require.NoError(t, err)

	require.Positive(t, bytes.Count(archive, []byte("boardmem.New")))
	require.Zero(t, bytes.Count(archive, []byte("boardmem.(*docs[")), "instantiated methods")
}
