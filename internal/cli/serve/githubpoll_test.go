package serve

import (
	"reflect"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

func TestAnExplicitGitHubEveryTurnsPollingOff(t *testing.T) {
	poll := func(args ...string) time.Duration {
		durations := kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(input.DecodeDuration))
		parser, err := kong.New(&ServeCmd{}, kong.DefaultEnvars("TRIGGERD"), durations)
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		return gitHubPoll(parsed)
	}
	require.Equal(t, 15*time.Second, poll("--lease", "3m"))
	require.Zero(t, poll("--github-every", "5m"))
	t.Setenv("TRIGGERD_GITHUB_EVERY", "5m")
	require.Zero(t, poll())
}
