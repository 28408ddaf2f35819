//go:build unix

package git

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func withoutSSHSettings(t *testing.T) {
	t.Helper()
	t.Setenv("GIT_SSH_COMMAND", "")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
}

func TestRemotesResolveSSHAliases(t *testing.T) {
	tier.Needs(t, "ssh")
	withoutSSHSettings(t)
	dir := t.TempDir()
	forgetest.Shell(t, dir, `git init -q --template=; git commit -qm first --allow-empty
		git remote add origin git@Work:mona/app.git; git remote add upstream https://git.example.com/acme/app
		git config url.git@Work:.insteadOf w:; git config core.sshCommand "ssh -F 'ssh config'"; echo "$1" > 'ssh config'`, `
		Match originalhost Work user other
			HostName other.example.com
		Host Work
			HostName Git.Example.com
		Host hub
			HostName ssh.github.com
		Host code.example.com
			HostName ::1`)
	repo, err := Open(t.Context(), dir)
	require.NoError(t, err)
	remotes, err := repo.Remotes(t.Context())
	require.NoError(t, err)
	require.True(t, remotes[0].SameHost(remotes[1]))
	require.True(t, remotes[1].SameHost(remotes[0]))
	require.False(t, remotes[0].SameHost(ParseURL("https://example.com/acme/app")))
	require.False(t, remotes[1].SameHost(Remote{}))

	for address, want := range map[string][]string{
		"w:a/b":                     {"https://work", "https://git.example.com"},
		"ssh://other@Work:2222/a/b": {"https://work", "https://other.example.com"},
		"hub:a/b":                   {"https://hub", "https://github.com"},
		"git@code.example.com:a/b":  {"https://code.example.com", "https://[::1]"},
		"git@example.com:a/b":       {"https://example.com"},
		"https://hub/a/b":           {"https://hub"},
		"git://hub/a/b":             {"https://hub"},
		"/srv/a/b":                  nil,
	} {
		require.Equal(t, want, repo.RemoteAt(t.Context(), address).Servers(), address)
	}
}

func TestSSHCommandIsThatOfGit(t *testing.T) {
	withoutSSHSettings(t)
	tree := Tree{Dir: t.TempDir()}
	t.Setenv("GIT_SSH", filepath.Join(tree.Dir, "missing"))
	require.Equal(t, ParseURL("work:a/b"), tree.RemoteAt(t.Context(), "work:a/b"))
	tree = tree.With("core.sshCommand", "echo hostname setting; :")
	require.Equal(t, "setting", tree.sshHostOf(t.Context(), "work:a/b"))
	t.Setenv("GIT_SSH_COMMAND", "echo hostname variable; :")
	require.Equal(t, "variable", tree.sshHostOf(t.Context(), "work:a/b"))
	for _, address := range []string{"-v:a/b", "ssh://-v/a/b", "-v@work:a/b", "git@-v:a/b", "a;b:a/b"} {
		require.Empty(t, tree.sshHostOf(t.Context(), address), address)
	}
}
