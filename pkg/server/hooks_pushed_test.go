package server

import (
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestACheckThatFailsDuringTheLookUpOfItsPushNeedsNoPoll(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	b := setupWithWorker(t)
	b.connect(t, gh, func(h *trigger.Hook) { h.LinkPullRequests = true })
	polled := &trigger.HookFollow{PullsSince: b.Mem.Now()}
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: polled}))
	news := b.pullNews(t, gh)
	repo.Open("mona", githubtest.IssueSpec{})
	require.Empty(t, news())
	pull := repo.OpenPull("mona", saying("Closes #1"))
	require.Empty(t, news())
	pull.Review("lisa", "approved", "") // so that a look-up reads reviews after the checks
	require.Len(t, news(), 1)

	reached := make(chan struct{})
	stalling, resume := context.WithCancel(t.Context())
	defer resume()
	stall := sync.OnceFunc(func() {
		close(reached)
		<-stalling.Done()
	})
	statusesRead := false
	gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if statusesRead && r.Operation == "graphql" {
			stall()
		}
		statusesRead = statusesRead || r.Operation == "repos/get-combined-status-for-ref"
		return nil
	})
	pull.Push("mona")
	wait.Receive(t, "the look-up of the push", reached)
	pull.Status("tests", "failure")
	gh.Wait()
	resume()
	require.Equal(t, []string{"pull_request.checks_failed by links"}, news())
}
