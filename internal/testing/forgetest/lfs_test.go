//go:build unix

package forgetest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestGitLFSPushesAndClones(t *testing.T) {
	tier.Needs(t, "git-lfs")
	t.Parallel()
	repo := Start(t, Gitea).Repo(t, "octo/hello")
	out := Shell(t, repo.Clone(t), `export HOME="$1" GIT_TERMINAL_PROMPT=0
		{
			git lfs install; git lfs track '*.bin'; echo large > a.bin; git add .; git commit -m large
			if git lfs push origin main; then echo uploaded without a token; exit 1; fi
			git remote set-url origin "$3"; git push origin main; git clone "$2" "$HOME/fresh"
		} >&2
		cat "$HOME/fresh/a.bin"`, t.TempDir(), repo.URL, strings.Replace(repo.URL, "://", "://robot:"+Token+"@", 1))
	require.Equal(t, "large", out)
	require.Contains(t, repo.Git(t, "show", "main:a.bin"), "oid sha256:")
}
