//go:build unix

package sandbox

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodeDefaults(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	require.Empty(t, nodeDefaults(t.Context()))
	for version, options := range map[string]int{"v18.20.0": 0, "v22.22.0": 1} {
		require.NoError(t, os.WriteFile(dir+"/node", []byte("#!/bin/sh\necho "+version), 0o700))
		require.Len(t, nodeDefaults(t.Context()), options, version)
	}
}
