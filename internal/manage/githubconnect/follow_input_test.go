package githubconnect

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParseFollow_CopiedAddresses(t *testing.T) {
	t.Parallel()
	got, err := ParseFollow([]string{
		"https://www.github.com/octo/hello", "github.com/octo/two", "git@github.com:octo/three.git", "https://github.com/orgs/corp/repositories",
		"https://www.github.com/orgs/octo/projects/5/views/1",
	})
	require.NoError(t, err)
	require.Equal(t, Follow{
		HasAddress: true, Repositories: []string{"octo/hello", "octo/two", "octo/three", "corp/*"}, Project: "https://github.com/orgs/octo/projects/5",
	}, got)
	_, err = ParseFollow([]string{"github.com/octo/hello", "git@git.example.com:octo/hello.git"})
	require.ErrorContains(t, err, "follow[1]: is on a different server")
}
