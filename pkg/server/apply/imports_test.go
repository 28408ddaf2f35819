package apply

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
)

// An application that embeds the engine compiles everything that apply imports, directly or not.
func TestApplyImportsNoClientOfBots(t *testing.T) {
	t.Parallel()
	inputs.GoSources(t)
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", ".").Output()
	require.NoError(t, err)
	packages := strings.Fields(string(out))
	require.Contains(t, packages, "github.com/triggerd/triggerd/internal/manage/config")
	for _, p := range packages {
		require.NotRegexp(t, `go-github|ghinstallation|amqp`, p)
	}
}
