package githubtest_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// complaints records the failures that the stand-in reports.
type complaints struct {
	testing.TB
	mu   sync.Mutex
	text string
}

func (c *complaints) Errorf(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.text += fmt.Sprintf(format, args...) + "\n"
}

func (c *complaints) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text
}

func graphQL(t *testing.T, gh *githubtest.GitHub, token, text string) string {
	t.Helper()
	_, _, raw := ask(t, gh, token, "POST", "/api/graphql", map[string]any{"query": text})
	return string(raw)
}

func TestAnUnclassifiedFieldFailsTheTest(t *testing.T) {
	t.Parallel()
	failures := &complaints{TB: t}
	gh := githubtest.New(failures)
	gh.Repo("octo/hello")
	graphQL(t, gh, githubtest.Token, `{ repository(owner: "octo", name: "hello") { pullRequests(first: 1) { nodes { number } } } }`)
	require.Empty(t, failures.String())
	graphQL(t, gh, githubtest.Token, `{ repository(owner: "octo", name: "hello") { pullRequests(first: 1) { nodes { changedFiles } } } }`)
	require.Contains(t, failures.String(), "no permission allows the field PullRequest.changedFiles", "although there is no pull request")
	gh.NewToken("mona", "checks:read")
	require.Contains(t, failures.String(), "a fine-grained token can't have the permission checks")
}

func TestAFieldNeedsItsPermission(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate().Open("mona", githubtest.IssueSpec{})
	for permission, fields := range map[string]string{
		"contents":              `defaultBranchRef { name }`,
		"pull_requests":         `pullRequests(first: 1) { totalCount }`,
		"organization_projects": `issues(first: 1) { nodes { projectItems(first: 1) { totalCount } } }`,
	} {
		text := `{ repository(owner: "octo", name: "hello") { ` + fields + ` } }`
		require.Contains(t, graphQL(t, gh, gh.NewToken("mona", "issues:read"), text), "FORBIDDEN", permission)
		require.NotContains(t, graphQL(t, gh, gh.NewToken("mona", "issues:read", permission+":read"), text), "errors", permission)
	}
}

func TestPullRequestsNeedTheirOwnPermission(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello").MakePrivate().OpenPull("mona", githubtest.IssueSpec{})
	token := gh.NewToken("mona", "issues:write")
	_, _, raw := ask(t, gh, token, "GET", "/api/v3/repos/octo/hello/issues", nil)
	require.JSONEq(t, "[]", string(raw))
	status, header, _ := ask(t, gh, token, "POST", "/api/v3/repos/octo/hello/issues/1/comments", map[string]any{"body": "x"})
	require.Equal(t, http.StatusForbidden, status)
	require.Equal(t, "pull_requests=write", header.Get("X-Accepted-GitHub-Permissions"))
}
