// Package keys_test pins the values that releases derive from addresses and store. A change here orphans stored data.
package keys_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func hookAt(name, server string) *trigger.Hook {
	return &trigger.Hook{TenantID: "acme", ID: "main", HookSpec: trigger.HookSpec{Provider: name, Server: server}}
}

// GitHub's ids are pinned in internal/provider/githubsync.
func TestCardIDsAndOwnersOfSecrets(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ provider, server, id string }{
		{"gitea", "https://git.example.com", "df55a866-e060-5532-a7bb-2ef9c27ab9b7"},
		{"gitea", "http://Git.Example.com/", "df55a866-e060-5532-a7bb-2ef9c27ab9b7"},
		{"forgejo", "http://localhost:3000", "64f3bbc2-ee38-53f1-a777-40cec14f5b1a"},
		{"linear", "https://linear.app", "5e416e25-1ba4-5f27-8539-0d04c3cb727e"},
		{"jira", "https://acme.atlassian.net", "3bc1c786-73a7-56f4-8f63-7a6d454aed60"},
	} {
		hook := hookAt(c.provider, c.server)
		assert.Equal(t, c.id, provider.CardID(hook, "42"), c.server)
		assert.Equal(t, "acme/hook/main/"+c.provider, hook.Owner())
	}
	assert.Equal(t, "acme/hook/main/webhook", hookAt("webhook", "https://slack.example.com/api").Owner())
}

func TestLinkKeys(t *testing.T) {
	t.Parallel()
	for link, key := range map[string]string{
		"https://github.com/Octo/Hello/pull/7":                  "https://github.com/octo/hello/pull/7",
		"http://www.GitHub.com/octo/hello/pull/7/files?w=1#top": "https://github.com/octo/hello/pull/7",
		"github.com/octo/hello.git/pull/7/":                     "https://github.com/octo/hello/pull/7",
		"https://me:pw@GHE.example.com/octo/issues/pull/007":    "https://ghe.example.com/octo/issues/pull/007",
		"http://localhost:3000/First.Last/src/pulls/7/commits":  "http://localhost:3000/first.last/src/pulls/7",
	} {
		assert.Equal(t, key, tracker.LinkKey(link))
	}
	for _, link := range []string{
		"Sentry:123", "Octo/Hello/pull/7", "ticket:Octo/Hello/pull/7", "https://github.com/Octo/Hello/issues/7",
		"https://github.com/Octo/Hello/pulls/7", "https://github.com/Octo/Hello/pull/7/commits/abc",
		"https://api.github.com/repos/Octo/Hello/pulls/7", "https://api.acme.ghe.com/repos/Octo/Hello/pulls/7",
		"https://git.example.com/api/v1/repos/Octo/Hello/pulls/7", "https://git.example.com/Octo/Hello/src/branch/main/pulls/7",
		"https://ghe.example.com/Octo/Hello/tree/main/pulls/7", "https://coverage.example.com/gh/Octo/Hello/pull/7",
		"https://gitlab.example.com/Octo/Hello/-/merge_requests/7", "https://example.com/git/octo/hello/pulls/7",
	} {
		assert.Equal(t, link, tracker.LinkKey(link))
	}
}

func TestRoutingKeys(t *testing.T) {
	t.Parallel()
	for _, clone := range []string{
		"https://GitHub.com/Web/App", "git@github.com:web/app.git", "work:web/app", "ssh://git@example.com:2222/srv/web/app.git",
		"https://example.com/acme/web/app.git", "http://me:pw@localhost:3000/a/b/web/app/",
	} {
		assert.Equal(t, "web/app", trigger.RepositoryOf(nil, clone), "the server's key for %s", clone)
		assert.Equal(t, "web/app", git.ParseURL(clone).Repository, "the runner's key for %s", clone)
	}
	for arg, key := range map[string]string{
		"https://example.com/acme/app/-/merge_requests/7": "acme/app",
		"https://example.com/gitea/acme/app/pulls/7":      "acme/app",
		"https://example.com/acme/web/settings":           "web/settings",
		"https://example.com/acme/app/tree/issues/7":      "acme/app",
		"acme/web/app": "web/app",
		"/srv/app.git": "?",
		" ":            "-",
	} {
		assert.Equal(t, key, trigger.RepositoryOf(nil, arg), arg)
	}
	assert.Equal(t, "octo/hello", trigger.RepositoryOf(&tracker.External{Repo: "Octo/Hello"}, "web/app"))
}

func TestBranchNames(t *testing.T) {
	t.Parallel()
	clone := forgetest.Start(t, forgetest.Other).Repo(t, "octo/hello").Clone(t)
	set, err := worktree.Open(t.Context(), clone, "acme", "agent")
	require.NoError(t, err)
	for _, c := range []struct{ id, name, branch string }{
		{"c1", "Octo/Hello.js#12", "triggerd/agent/octo-hello-js-12-1cbdfe8a0327"},
		{"c2", "ENG-1", "triggerd/agent/eng-1-ac2c139fcee2"},
		{"c3", "work-7", "triggerd/agent/work-7-12932a6562f1"},
		{"c4", "", "triggerd/agent/card-7c40ffe7ef78"},
	} {
		tree, err := set.Lock(t.Context(), c.id, c.name)
		require.NoError(t, err)
		tree.Release()
		assert.Equal(t, c.branch, tree.Branch)
	}
}
