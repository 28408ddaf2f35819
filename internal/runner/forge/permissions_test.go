package forge

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPermissions_FollowTheTokensSource(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ token, source, want, unwanted string }{
		{"gho_a", fromGH, "gh auth refresh -s project -h git.example.com", "Contents"},
		{"ghp_a", TokenEnv, "repo and project", "gh auth"},
		{"github_pat_a", TokenEnv, "Contents: write, Issues: write, Pull requests: write", "scope"},
		{"", fromGH, "classic token needs .* fine-grained token needs", "gh auth"},
	} {
		f := New("github", "https://git.example.com")
		f.Token = c.token
		f.tokenSource = c.source
		require.Regexp(t, c.want, f.Permissions(true))
		require.NotContains(t, f.Permissions(true), c.unwanted)
		require.NotRegexp(t, "(?i)project", f.Permissions(false))
	}
}
