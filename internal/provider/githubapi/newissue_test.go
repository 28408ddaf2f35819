package githubapi_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func TestARejectedIssueNamesTheField(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.Grant("mona", "none")
	_, err := client(t, gh, githubtest.Token).OpenIssue(t.Context(), "octo/hello", githubapi.NewIssue{Title: "Meeting", Assignees: []string{"mona"}})
	e := failure(t, err)
	require.Equal(t, "Validation Failed: Issue assignees: invalid", e.Said)
	require.True(t, e.Permanent)
	require.True(t, e.Definite)
	require.Empty(t, repo.Issues())
}
