package slacktest

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/npm"
)

// startClient runs @slack/socket-mode, and returns a function that reads its next line.
func startClient(t *testing.T, s *Slack, token string) (next func() string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), awaitMax)
	inputs.Files(t, "internal/testing/slacktest/client.cjs")
	cmd := exec.CommandContext(ctx, npm.Node(t), "client.cjs", s.URL, token)
	cmd.Env = []string{"NODE_PATH=" + npm.Modules(t)}
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // it was killed
	})
	lines := bufio.NewScanner(out)
	return func() string {
		require.True(t, lines.Scan(), "the client has ended")
		return lines.Text()
	}
}

func TestSlacksOwnClientCanUseIt(t *testing.T) {
	t.Parallel()
	npm.Require(t)
	s := New(t)
	require.Equal(t, "failed invalid_auth", startClient(t, s, "xapp-unknown")())
	next := startClient(t, s, Token)
	require.Equal(t, "connected", next())

	event := s.Event("Ev1", `"type":"app_mention","ts":"1.0","text":"hello"`)
	require.Equal(t, "mention hello 0", next())
	s.Retry()
	require.Equal(t, "mention hello 1", next())
	event.Await()

	s.Warn()
	require.Equal(t, "connected", next())
	s.Refresh()
	s.Await(1)
	require.JSONEq(t, `{"text":"got /task fix it"}`, s.Command("/task", "fix it").Await())
}
