package githubapi_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func TestDetailsBringSummariesForTheSamePoint(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	issue, pull := repo.Open("mona", githubtest.IssueSpec{}), repo.OpenPull("mona", githubtest.IssueSpec{Draft: true})
	pull.Comment("lisa", "Why?")
	c, r := githubapi.New(http.DefaultTransport, gh.URL, githubtest.Token), githubapi.Repository{FullName: repo.Name}

	details, err := c.Details(t.Context(), []string{issue.NodeID, pull.NodeID}, githubapi.DetailsQuery{Comments: true, Blockers: true, PullsOf: &r})
	require.NoError(t, err)
	require.Equal(t, 1, gh.Points())
	require.Nil(t, details[0].Pull)
	require.Len(t, details[1].Comments, 1)

	alone, err := c.PullSummaries(t.Context(), r, []string{pull.NodeID})
	require.NoError(t, err)
	require.Equal(t, alone[0], details[1].Pull)
}
