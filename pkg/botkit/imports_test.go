package botkit

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
)

// A bot compiles everything that botkit imports, directly or not.
func TestBotkitImportsNoServerCode(t *testing.T) {
	t.Parallel()
	inputs.GoSources(t)
	out, err := exec.Command("go", "list", "-deps", ".").Output()
	require.NoError(t, err)
	packages := strings.Fields(string(out))
	require.Contains(t, packages, "github.com/triggerd/triggerd/internal/base/signature")
	for _, p := range packages {
		require.NotRegexp(t, `go-github|ghinstallation|mongo-driver|cel-go|triggerd/(internal/(provider|api|web|manage|engine)|pkg/launch|pkg/server)`, p)
	}
}
