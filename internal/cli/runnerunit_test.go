package cli

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func TestRunnerUnit(t *testing.T) {
	t.Parallel()
	unit := deployFile(t, "triggerd-runner@.service")
	parser, err := newParser(&cli{}, []string{"bots"})
	require.NoError(t, err)
	require.NoError(t, parseCall(parser, words(find(t, unit, `\nExecStart=/usr/bin/env triggerd (.*)`))))
	for _, line := range []string{"KillMode=mixed", "StartLimitIntervalSec=0", "RestartPreventExitStatus=" + strconv.Itoa(exit.Usage)} {
		require.Contains(t, unit, "\n"+line+"\n")
	}
	require.NotRegexp(t, `(?m)^(Restrict|Protect|Private|SystemCall)`, unit, "bubblewrap has to create namespaces and mounts")
}
