//go:build unix

package agent

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWork_StartsTheRunnersCopyOfAScript(t *testing.T) {
	c := newCard(t, does(step{Say: "Done."}), Params{})
	c.program.command = "./sandbox " + c.program.command
	checkout := t.TempDir()
	t.Chdir(checkout)
	for dir, script := range map[string]string{checkout: `exec "$@"`, c.dir: "exit 1"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "sandbox"), []byte("#!/bin/sh\n"+script), 0o700))
	}
	require.Equal(t, "Done.", c.result())
}
