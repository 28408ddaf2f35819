package address_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/text/address"
)

var servers = []string{"https://example.com", "https://example.com/git", "http://localhost:3000/Tools/git.v2"}

func TestAllFormsAgree(t *testing.T) {
	t.Parallel()
	for _, server := range servers {
		for _, page := range []string{"", "/", ".git", "/issues?q=a", "/issues/7#top", "/pulls/7/files", "/src/branch/main/issues/3", "/-/merge_requests/7"} {
			text := server + "/my.org/app" + page
			for _, expected := range append([]string{""}, servers...) {
				a, err := address.ParseOn(expected, text)
				require.NoError(t, err, text)
				require.Equal(t, server+"/my.org/app.git", a.CloneURL(), text)
				require.Equal(t, "my.org/app", a.Repository(), text)
			}
			require.Equal(t, "my.org/app", address.RoutingKey(text), text)
		}
		clone, web := address.ParseClone(server + "/my.org/app.git")
		require.True(t, web)
		require.Equal(t, address.Address{Server: server, Owner: "my.org", Name: "app"}, clone)
	}
}

func TestNamesThatLookLikePages(t *testing.T) {
	t.Parallel()
	for _, server := range servers {
		for _, name := range []string{"octo/issues", "octo/src", "octo/tree", "projects/app", "octo/projects"} {
			page := server + "/" + name
			a, _ := address.ParseOn(server, page)
			require.Equal(t, name, a.Repository(), page)
			clone, _ := address.Parse(a.CloneURL())
			require.Equal(t, a, clone)
			pull, _ := address.Parse(page + "/pulls/7/files")
			require.Equal(t, address.Address{Server: server, Owner: a.Owner, Name: a.Name, Issue: "7", Pull: page + "/pulls/7"}, pull)
		}
	}
}

func TestSSHTakesTheServerOfItsHost(t *testing.T) {
	t.Parallel()
	const server = "http://example.com:3000/git"
	for text, want := range map[string]string{
		"git@example.com:git/app.git":        server,
		"ssh://git@Example.com:2222/git/app": server,
		"git@other.example.com:git/app.git":  "https://other.example.com",
	} {
		a, err := address.ParseOn(server, text)
		require.NoError(t, err)
		require.Equal(t, address.Address{Server: want, Owner: "git", Name: "app"}, a)
	}
	a, _ := address.ParseOn("https://example.com/git", "git@example.com:git/app.git")
	require.Equal(t, "git/app", a.Repository(), "the owner is not the sub-path")
}

func TestServersOfOneHostAreDistinct(t *testing.T) {
	t.Parallel()
	all := []string{"https://example.com", "https://example.com/git", "https://example.com/gitea", "https://example.com/git/old"}
	for _, server := range all {
		for _, other := range all {
			require.Equal(t, server == other, address.IsOn(server, other+"/octo/app/pulls/7/files"), "%s, %s", server, other)
		}
	}
	require.True(t, address.IsOn("https://example.com/Git", "http://EXAMPLE.com/git/octo/app/pulls/7"))
}

func TestBadSubPaths(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/..", "/a/../b", "/a//b", "/a b", "/$(id)", "/a%3Fb"} {
		require.False(t, address.IsServer("https://example.com"+path), path)
		_, err := address.Parse("https://example.com" + path + "/octo/app")
		require.Error(t, err, path)
	}
}

func TestAttachments(t *testing.T) {
	t.Parallel()
	for _, server := range servers {
		page := server + "/octo/app/issues/7#issuecomment-1"
		sub := address.SubPath(server)
		for _, start := range []string{"", "./", "/", "/octo/app/", sub + "/", sub + "/octo/app/", server + "/"} {
			require.Equal(t, "![]("+server+"/attachments/a)", address.ResolveAttachments(page, "![]("+start+"attachments/a)"))
		}
		require.Equal(t, "[](docs/attachments/a)", address.ResolveAttachments(page, "[](docs/attachments/a)"))
		require.Equal(t, "/attachments/a", address.AttachmentPath(server, server+"/attachments/a?size=1"))
		require.Empty(t, address.AttachmentPath(server, server+"x/attachments/a"))
		require.Empty(t, address.AttachmentPath(server, server+"/attachments/../api/v1/user"))
		require.Equal(t, server+"/octo/app/actions", address.Absolute(server, sub+"/octo/app/actions"))
	}
}

func TestEveryTabNamesItsRepository(t *testing.T) {
	t.Parallel()
	for _, server := range servers {
		for _, page := range []string{"wiki", "releases/tag/v1", "actions", "activity", "tags", "compare/a...b", "milestone/3"} {
			a, err := address.Parse(server + "/octo/hello/" + page)
			require.NoError(t, err, page)
			require.Equal(t, server+"/octo/hello.git", a.CloneURL(), page)
		}
	}
}
