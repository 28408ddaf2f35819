package githubapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// oneHost is a transport that may reach one host.
type oneHost struct {
	url      string
	rejected []*http.Request
}

func (h *oneHost) RoundTrip(r *http.Request) (*http.Response, error) {
	if "http://"+r.URL.Host != h.url {
		h.rejected = append(h.rejected, r)
		return nil, &trigger.LaunchError{Message: "the address is not allowed"}
	}
	r.Close = true
	return http.DefaultTransport.RoundTrip(r)
}

func TestALogIsDownloadedThroughTheTransportWithoutTheToken(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello").Quiet()
	pull := repo.OpenPull("mona", githubtest.IssueSpec{})
	repo.SetRun(pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "failure", Log: "boom"}), "completed", "failure")
	own := gh.App("triggerd", "", "")
	pull.Check(own, "agent", "failure")
	transport := &oneHost{url: gh.URL}
	c := githubapi.New(transport, gh.URL, githubtest.Token)
	checks, err := c.CommitChecks(t.Context(), "octo/hello", pull.Head(), own.ID)
	require.NoError(t, err)
	require.Len(t, checks, 1, "triggerd's own check is left out")
	require.Empty(t, c.Log(t.Context(), "octo/hello", &checks[0]))
	require.Len(t, transport.rejected, 1)
	require.Empty(t, transport.rejected[0].Header)
}

func TestRunsThatAnybodyCanStartAreNoChecks(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello").Quiet()
	pull := repo.OpenPull("mona", githubtest.IssueSpec{})
	c := githubapi.New(&oneHost{url: gh.URL}, gh.URL, githubtest.Token)
	after := func(job, event string, fork bool) (names []string) {
		id := pull.RunWorkflow("ci.yml", githubtest.Job{Name: job, Conclusion: "failure"})
		repo.SetRunOrigin(id, event, fork)
		repo.SetRun(id, "completed", "failure")
		checks, err := c.CommitChecks(t.Context(), "octo/hello", pull.Head(), 0)
		require.NoError(t, err)
		for i := range checks {
			names = append(names, checks[i].Name)
		}
		return names
	}
	require.Equal(t, []string{"fork"}, after("fork", "pull_request_target", true), "the commit is only in a fork")
	require.Equal(t, []string{"fork"}, after("review", "pull_request_review_comment", false))
	require.Equal(t, []string{"own"}, after("own", "pull_request_target", false))
	require.Equal(t, []string{"own"}, after("copy", "pull_request_target", true))
}

// Without its workflow, the job would be reported as failed at once, and again with the workflow's name.
func TestAJobHasItsWorkflowIfThatStartsBetweenTwoRequests(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello").Quiet()
	pull := repo.OpenPull("mona", githubtest.IssueSpec{})
	gh.Divert(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/check-runs") {
			repo.SetRun(pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "failure"}), "completed", "failure")
		}
		return false
	})
	c := githubapi.New(&oneHost{url: gh.URL}, gh.URL, githubtest.Token)
	checks, err := c.CommitChecks(t.Context(), "octo/hello", pull.Head(), 0)
	require.NoError(t, err)
	require.Len(t, checks, 1)
	require.Equal(t, "ci.yml", checks[0].Workflow)
}
