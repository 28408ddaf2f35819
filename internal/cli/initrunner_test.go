//go:build unix

package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
)

func TestInit_AppliesTheFileOfTheLastRelease(t *testing.T) {
	t.Parallel()
	released, err := os.ReadFile("testdata/init-0.4.0.yaml")
	require.NoError(t, err)
	gitea := newGitea(t)
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea))
	sh.clone(t, gitea.Repo(t).Page())
	sh.write(t, "triggers.yaml", string(released))
	for _, want := range []string{"Created: bot agent", "Kept, without changes: bot agent"} {
		out := sh.call(t, exit.Done, "triggerd init --board hello && triggerd apply -f triggers.yaml --check && rm .git/triggerd.yaml")
		require.Contains(t, out, want)
		require.Contains(t, out, "has no time limit")
	}
}
