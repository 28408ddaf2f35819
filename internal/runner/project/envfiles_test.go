//go:build unix

package project

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/git"
)

func TestEnvFilesAreNamedButNotCopied(t *testing.T) {
	t.Parallel()
	notes := func(checkout files, sandboxed bool) string {
		dir := checkout.write(t)
		for _, args := range [][]string{{"init"}, {"config", "core.excludesFile", ""}} {
			_, err := git.Tree{Dir: dir}.Run(t.Context(), args...)
			require.NoError(t, err)
		}
		p := Inspect(t.Context(), dir, sandboxed)
		require.Empty(t, p.Setup)
		require.Empty(t, p.Read)
		return strings.NewReplacer(dir, "CLONE", "'", "").Replace(strings.Join(p.Notes, "\n"))
	}
	both := files{".gitignore": ".env", ".env": "API_KEY=hunter2", ".env.example": "API_KEY="}
	require.Regexp(t, "`cp .env.example .env` to `setup`.\n.*`cp CLONE/.env .env` to `setup`, and `.env` to `sandbox-read`", notes(both, true))
	require.NotRegexp(t, "sandbox-read|hunter2", notes(both, false))
	require.Contains(t, notes(files{".gitignore": "*.local", "api/a": "", "api/.env.local": "A=1"}, true), "cp CLONE/api/.env.local api/.env.local")
	require.Empty(t, notes(files{".env": "A=1", ".env.example": "A="}, true), "every checkout has the file")
	require.Empty(t, notes(files{".gitignore": ".env", ".env/pyvenv.cfg": "x"}, true))
}
