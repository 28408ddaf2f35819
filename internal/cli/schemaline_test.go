package cli

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

func TestInitAndExportNameTheServersSchema(t *testing.T) {
	t.Parallel()
	gitea := newGitea(t)
	sh := newUser(t, "--bot-networks", "127.0.0.0/8")
	sh.env = append(sh.env, robotToken(t, gitea))
	sh.clone(t, gitea.Repo(t).Page())
	sh.call(t, exit.Done, "triggerd init")
	for _, command := range []string{"cat triggers.yaml", "triggerd export"} {
		first, _, _ := strings.Cut(sh.call(t, exit.Done, command), "\n")
		require.Regexp(t, `^# yaml-language-server: \$schema=http://(localhost|127\.0\.0\.1):`, first)
		_, address, _ := strings.Cut(first, "=")
		response, err := http.Get(address)
		require.NoError(t, err)
		schema, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.JSONEq(t, string(apply.JSONSchema()), string(schema), command)
	}

	// A colleague has committed the file with another address. It is still the usual workflow, so init applies it.
	sh.run(t, `sed '1s|=.*|=https://example.com/schema.json|' triggers.yaml > theirs; mv theirs triggers.yaml`)
	sh.call(t, exit.Done, "triggerd triggers delete fix")
	require.Contains(t, sh.call(t, exit.Done, "triggerd init"), "Created: trigger fix.")
}
