package address_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/address"
)

func TestParseAtRoot(t *testing.T) {
	t.Parallel()
	const com, ghe = address.DotCom, "https://git.example.com"
	for want, texts := range map[address.Address][]string{
		{Owner: "octo"}:                {"octo", "@octo", " octo/ "},
		{Owner: "octo", Name: "*"}:     {"octo/*"},
		{Owner: "octo", Name: "hello"}: {"octo/hello", "octo/hello.git", "octo/hello#12"},
		{Server: com, Owner: "octo"}: {
			"https://github.com/octo?tab=repositories", "https://github.com/orgs/octo/repositories", "github.com/orgs/octo/people", "https://github.com/orgs/octo",
		},
		{Server: com, Owner: "octo", Name: "hello"}: {
			"https://www.github.com/octo/hello", "http://GitHub.com/octo/hello/", "github.com/octo/hello", "www.github.com/octo/hello#readme",
			"git@github.com:octo/hello.git", "ssh://git@ssh.github.com:443/octo/hello.git", "git://github.com/octo/hello.git",
			"https://me:token@github.com:443/octo/hello.git", "https://github.com/octo/hello/issues?q=is%3Aopen", "https://api.github.com/repos/octo/hello",
		},
		{Server: com, Owner: "octo", Name: "projects"}: {"https://github.com/octo/projects"},
		{Server: com, Owner: "octo", Name: "hello", Issue: "12"}: {
			"github.com/octo/hello/issues/12/", "https://github.com/octo/hello/issues/12#issuecomment-3",
		},
		{Server: com, Owner: "octo", Name: "hello", Issue: "12", Pull: com + "/octo/hello/pull/12"}: {
			"https://www.github.com/octo/hello/pull/12/files",
		},
		{Server: com, Owner: "octo", Project: "/orgs/octo/projects/5"}: {"https://www.github.com/orgs/octo/projects/5/views/1?layout=board"},
		{Owner: "mona", Project: "/users/mona/projects/5"}:             {"users/mona/projects/5"},
		{Server: ghe, Owner: "octo", Name: "hello"}:                    {ghe + "/octo/hello", "git.example.com/octo/hello", "git@git.example.com:octo/hello.git"},
	} {
		for _, text := range texts {
			got, err := address.ParseAtRoot(text)
			require.NoError(t, err, text)
			require.Equal(t, want, got, text)
		}
	}
	for text, want := range map[string]string{
		"": "must be a repository", "github.com": "must be a repository", "https://github.com/": "must be a repository", "two words": "must be a repository",
		"https://gist.github.com/octo/1": "not a GitHub URL", "ftp://git.example.com/octo/hello": "not a GitHub URL", "https://": "not a GitHub URL",
		"https://github.com/orgs/octo/projects": "list of projects", "https://github.com/mona?tab=projects": "list of projects",
	} {
		_, err := address.ParseAtRoot(text)
		require.ErrorContains(t, err, want, text)
	}
}

func TestIsUserProject(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"https://github.com/users/mona/projects/5":      true,
		"https://git.example.com/users/orgs/projects/5": true,
		"https://git.example.com/orgs/users/projects/5": false,
		"https://github.com/users/mona":                 false,
		"":                                              false,
	} {
		require.Equal(t, want, address.IsUserProject(text), text)
	}
}
