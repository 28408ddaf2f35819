package gitea_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

func testLongLists(t *testing.T, f *following) {
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	f.poll(t)
	for n := range 55 {
		pull.Review(t, mona, giteatest.Commented, fmt.Sprint("Note ", n))
	}
	pull.Review(t, mona, giteatest.RequestChanges, "Not yet")
	pull.Comment(t, mona, "/fix it")
	require.Equal(t, []string{"changes_requested by mona", "/fix it by mona"}, f.poll(t))
	pull.Edit(t, mona, object{"state": "closed"})
	require.Equal(t, []string{"closed by mona"}, f.poll(t))
}

func testCanceledJobs(t *testing.T, f *following) {
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	_, commit := pull.Head(t)
	for job, description := range []string{"Has been cancelled", "Canceled after 5s", "Failing after 5s"} {
		require.Empty(t, f.poll(t))
		f.Do(t, mona, http.MethodPost, f.Path("statuses/"+commit), object{
			"context": fmt.Sprint("CI / ", job), "state": "failure", "description": description, "target_url": fmt.Sprint("/", f.Name, "/actions/runs/1/jobs/", job),
		}, nil)
	}
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t))
	require.Len(t, f.pulls(t)[0].Feedback.FailedChecks(), 1)
	checks := f.pulls(t)[0].Feedback.Checks
	require.Len(t, checks, 3)
	require.True(t, checks[1].Cancelled())
	require.True(t, checks[2].Cancelled())
}
