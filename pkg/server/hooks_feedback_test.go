package server

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pullNews returns a function that waits for the webhooks, and returns the events of pull requests since its last call.
func (b *bundle) pullNews(t *testing.T, gh *githubtest.GitHub) func() []string {
	seen := 0
	return func() (news []string) {
		t.Helper()
		b.lookedUp(t, gh)
		events := b.Events(t)
		for _, e := range events[seen:] {
			if slices.Contains(tracker.PullKinds(), e.Kind) || e.Kind == tracker.KindCommented {
				news = append(news, string(e.Kind)+" by "+e.Actor.ID)
			}
		}
		seen = len(events)
		return news
	}
}

func TestWebhooksBringThePullRequestsFeedback(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.Grant("eve", "read")
	repo.Associate("lisa", "NONE") // a private member
	b := setupWithWorker(t)
	b.connect(t, gh, func(h *trigger.Hook) {
		h.LinkPullRequests = true
		h.Comments = new(true)
	})
	polled := &trigger.HookFollow{PullsSince: b.Mem.Now()}
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: polled}))
	news := b.pullNews(t, gh)
	repo.Open("mona", githubtest.IssueSpec{})
	require.Empty(t, news())
	pull := repo.OpenPull("mona", saying("Closes #1"))
	require.Empty(t, news())

	review := pull.Review("lisa", "changes_requested", "", githubtest.Inline{Path: "a.go", Line: 3, Text: "/fix the name"})
	pull.Review("eve", "approved", "/fix it")
	require.Equal(t, []string{"card.commented by lisa", "pull_request.changes_requested by lisa"}, news())
	require.Contains(t, b.Kinds(t), tracker.KindReview)
	review.Threads[0].Resolve("lisa")
	require.Empty(t, news())
	known, err := links.Links{Store: b.Mem}.Feedback(t.Context(), "acme", pull.URL())
	require.NoError(t, err)
	require.True(t, known.Feedback.Reviews[0].Comments[0].Resolved)
	require.Equal(t, pull.Head(), known.Feedback.Reviews[0].Commit)

	ci, failed := gh.App("ci", "", ""), []string{"pull_request.checks_failed by links"}
	requests := gh.Count("")
	pull.Check(ci, "lint", "success")
	pull.Status("deploy", "pending")
	repo.OpenPull("mona", saying("Unlinked")).Status("deploy", "failure")
	require.Empty(t, news())
	require.Equal(t, requests, gh.Count(""))
	pull.Check(ci, "test", "failure")
	require.Empty(t, news())
	pull.Status("deploy", "success")
	require.Equal(t, failed, news())

	pull.Push("mona")
	run := pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "failure"})
	require.Empty(t, news())
	repo.SetRun(run, "completed", "failure")
	require.Equal(t, failed, news())

	pull.Close("lisa")
	require.Equal(t, []string{"pull_request.closed by lisa"}, news())
}

func TestAPullRequestsEventsHaveTheirPayloads(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	b := setupWithWorker(t)
	b.connect(t, gh, func(h *trigger.Hook) {
		h.LinkPullRequests = true
		h.Payload = true
	})
	polled := &trigger.HookFollow{PullsSince: b.Mem.Now()}
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{TenantID: "acme", ID: trigger.HookFollowID(servertest.HookID), Revision: 1, At: b.Mem.Now(), Follow: polled}))
	repo.Open("mona", githubtest.IssueSpec{})
	b.lookedUp(t, gh)
	pull := repo.OpenPull("mona", saying("Closes #1"))
	b.lookedUp(t, gh)
	pull.Review("lisa", "changes_requested", "Rename it")
	b.lookedUp(t, gh)
	pull.Status("deploy", "failure")
	b.lookedUp(t, gh)
	pull.Merge("lisa")
	b.lookedUp(t, gh)
	data := make(map[tracker.Kind]string)
	for _, e := range b.Events(t) {
		data[e.Kind] = string(e.Data)
	}
	require.Contains(t, data[tracker.KindReview], "Rename it")
	require.Contains(t, data[tracker.KindChangesRequested], "Rename it")
	require.Contains(t, data[tracker.KindChecksFailed], "deploy")
	require.Contains(t, data[tracker.KindMerged], "merged_by")
}

func TestWithoutATokenReviewsAndClosesArrive(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.Grant("eve", "read")
	b := setup(t)
	b.editHook(t, func(h *trigger.Hook) {
		h.Server = gh.URL
		h.LinkPullRequests = true
	})
	gh.Hook("octo", b.URL+"/v1/tenants/acme/hooks/"+servertest.HookID, servertest.HookSecret)
	news := b.pullNews(t, gh)
	repo.Open("mona", githubtest.IssueSpec{})
	require.Empty(t, news())
	pull := repo.OpenPull("mona", saying("Closes #1"))
	pull.Review("eve", "changes_requested", "No")
	pull.Review("lisa", "approved", "")
	pull.Status("ci", "failure")
	repo.OpenPull("eve", saying("Closes #1")).Review("lisa", "changes_requested", "No")
	require.Equal(t, []string{"pull_request.approved by lisa"}, news())
	pull.Review("mona", "commented", "Add a test")
	require.Equal(t, []string{"pull_request.changes_requested by mona"}, news())
	pull.Close("lisa")
	require.Equal(t, []string{"pull_request.closed by lisa"}, news())
	require.Zero(t, gh.Count(""))
}
