package server

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheDelayOfAFailedCheckEndsWithoutAWebhookOrPoll(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello").Quiet()
	b := setupWithWorker(t)
	b.connect(t, gh, func(h *trigger.Hook) {
		h.LinkPullRequests = true
		h.UpdatedAt = b.Mem.Now().Add(-time.Hour)
	})
	polled := &trigger.HookFollow{PullsSince: b.Mem.Now().Add(-time.Hour)}
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: polled}))
	repo.Open("mona", githubtest.IssueSpec{})
	b.lookedUp(t, gh)
	pull := repo.OpenPull("mona", saying("Closes #1"))
	b.lookedUp(t, gh)
	pull.Push("lisa")
	pull.Status("slow", "pending")
	b.lookedUp(t, gh)
	gh.Clock(func() time.Time { return time.Now().Add(3*time.Second - tracker.ChecksDelayMax) })
	pull.Status("lint", "failure")
	require.Eventually(t, func() bool { return slices.Contains(b.Kinds(t), tracker.KindChecksFailed) }, servertest.Wait, servertest.Tick)
	known, err := links.Links{Store: b.Mem}.Feedback(t.Context(), "acme", pull.URL())
	require.NoError(t, err)
	require.Equal(t, "lisa", known.Feedback.PushedBy, "without workflows, only the webhook tells")
}
