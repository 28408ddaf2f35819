package follow

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// reviewing is a polled repository with an issue, and a pull request by mona that closes it.
type reviewing struct {
	*world
	r    *process
	repo *githubtest.Repo
	pull *githubtest.Issue
	last int64
}

func newReviewing(t testing.TB, token func(*githubtest.GitHub) string) *reviewing {
	t.Helper()
	return reviewingIn(newWorld(t, newMem()), token)
}

func reviewingIn(w *world, token func(*githubtest.GitHub) string) *reviewing {
	w.t.Helper()
	v := &reviewing{world: w}
	v.repo = v.connectLinking()
	v.connect(func(h *trigger.HookSpec) { h.Comments = new(true) })
	v.repo.Grant("eve", "read")
	v.r = v.poller()
	client := githubapi.New(v.r, v.URL, token(v.GitHub))
	v.r.Client = func(context.Context, *trigger.Hook, string) (*githubapi.Client, error) { return client, nil }
	v.r.Trust = &provider.TrustCache{Store: v.r, Logger: zerolog.Nop(), LookUp: func(ctx context.Context, _ *trigger.Hook, a tracker.Account) (tracker.Trust, error) {
		may, err := client.MayTriage(ctx, a.Repo, a.Login)
		return map[bool]tracker.Trust{true: tracker.Trusted, false: tracker.Outsider}[may], err
	}}
	v.repo.Open("mona", githubtest.IssueSpec{})
	v.pull = v.repo.OpenPull("mona", closing("Closes #1"))
	require.Empty(w.t, v.news())
	return v
}

func classic(*githubtest.GitHub) string     { return githubtest.Token }
func fineGrained(*githubtest.GitHub) string { return githubtest.FineToken }

// withEachToken runs a test on a private repository.
func withEachToken(t *testing.T, test func(t *testing.T, v *reviewing)) {
	t.Helper()
	t.Parallel()
	for name, token := range map[string]func(*githubtest.GitHub) string{"classic": classic, "fine-grained": fineGrained} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newReviewing(t, token)
			v.repo.MakePrivate()
			test(t, v)
			require.Empty(t, v.follow().Problem)
		})
	}
}

// news polls three times, and returns the new events of pull requests and comments.
func (v *reviewing) news() []string {
	v.r.run(3 * poll.FastDefault)
	return slices.DeleteFunc(v.changes(&v.last), func(e string) bool {
		return !strings.HasPrefix(e, "pull_request.") && !strings.HasPrefix(e, "card.commented")
	})
}

func (v *reviewing) feedback() *tracker.PullFeedback {
	v.t.Helper()
	known, err := links.Links{Store: v.store}.Feedback(v.t.Context(), tenant, v.pull.URL())
	require.NoError(v.t, err)
	return known.Feedback
}

// remarks returns the stored texts, as "lisa: text" or "lisa a.go:3: text".
func (v *reviewing) remarks() (out []string) {
	for _, r := range v.feedback().Reviews {
		if r.Text != "" {
			out = append(out, r.Actor.ID+": "+r.Text)
		}
		for _, c := range r.Comments {
			out = append(out, fmt.Sprintf("%s %s:%d: %s%s", c.Actor.ID, c.Path, c.Line, c.Text, map[bool]string{true: " (resolved)"}[c.Resolved]))
		}
	}
	return out
}

const (
	checksFailed = "pull_request.checks_failed by links"
	conflicted   = "pull_request.conflicted by links"
)

func TestPollingFindsReviews(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		first := v.pull.Review("lisa", "changes_requested", "Two things", githubtest.Inline{Path: "a.go", Line: 3, Text: "Rename"}, githubtest.Inline{Path: "b.go", Text: "Split"})
		pending := v.pull.Review(githubtest.Me, "pending", "Later", githubtest.Inline{Path: "c.go", Line: 1, Text: "/fix this"})
		v.pull.Review("eve", "changes_requested", "/fix all", githubtest.Inline{ReplyTo: first.Threads[0], Text: "/fix more"})
		v.pull.Review("linter[bot]", "changes_requested", "Style")
		v.pull.Review("ann", "approved", "Gone").Dismiss("lisa")
		require.Equal(t, []string{"pull_request.changes_requested by lisa"}, v.news())

		v.pull.Review("mona", "commented", "", githubtest.Inline{ReplyTo: first.Threads[0], Text: "Done"})
		v.pull.Push("mona") // which outdates the comments
		require.Empty(t, v.news(), "an author's reply requests no changes")
		first.Threads[1].Resolve("lisa")
		require.Empty(t, v.news())
		require.Equal(t, []string{"lisa: Two things", "lisa a.go:3: Rename", "lisa b.go:0: Split (resolved)", "mona a.go:3: Done"}, v.remarks())

		v.pull.Review("mona", "commented", "", githubtest.Inline{Path: "a.go", Line: 9, Text: "Add a test"})
		require.Equal(t, []string{"pull_request.changes_requested by mona"}, v.news())
		pending.Submit("commented")
		first.Edit("/fix by an edit")
		require.Equal(t, []string{"card.commented by octocat", "pull_request.reviewed by octocat"}, v.news())

		v.pull.Review("lisa", "approved", "")
		v.pull.Merge("lisa")
		require.Equal(t, []string{"pull_request.approved by lisa", "pull_request.merged by lisa"}, v.news())
	})
}

func TestOutsidersReviewsHideNoTrustedOne(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	v.pull.Review("lisa", "changes_requested", "", githubtest.Inline{Path: "a.go", Line: 3, Text: "Rename"})
	for range 101 {
		v.pull.Review("eve", "commented", "", githubtest.Inline{Path: "a.go", Line: 1, Text: "Noise"})
	}
	require.Equal(t, []string{"pull_request.changes_requested by lisa"}, v.news())
	require.Equal(t, []string{"lisa a.go:3: Rename"}, v.remarks())
}

func TestPollingFindsFailedChecks(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		log := strings.Repeat("ok\n", 200_000) + "token " + githubtest.Token + "\nwant 2, got 3\n##[error]exit code 1"
		run := v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "lint", Conclusion: "success"}, githubtest.Job{Name: "test", Conclusion: "failure", Log: log})
		v.pull.Status("deploy", "pending")
		require.Empty(t, v.news())
		v.pull.Status("deploy", "error")
		require.Empty(t, v.news(), "the workflow may have further jobs")
		v.repo.SetRun(run, "completed", "failure")
		require.Equal(t, []string{checksFailed}, v.news())

		failed := v.feedback().FailedChecks()
		require.Len(t, failed, 2)
		require.Equal(t, "test", failed[0].Name)
		require.Contains(t, failed[0].URL, fmt.Sprint("/actions/runs/", run))
		require.Regexp(t, `^(ok\n)+token .*\nwant 2, got 3\n##\[error\]exit code 1$`, failed[0].Log)
		require.NotContains(t, failed[0].Log, githubtest.Token)
		require.Equal(t, []string{"deploy", "https://ci.example/deploy", "deploy: error"}, []string{failed[1].Name, failed[1].URL, failed[1].Summary})

		v.pull.Comment("eve", "Me too")
		require.NotContains(t, v.news(), checksFailed)
		require.Equal(t, 1, v.Count("actions/download-job-logs-for-workflow-run"))
		require.Equal(t, failed, v.feedback().FailedChecks())

		v.pull.Push("mona")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "failure"}), "completed", "failure")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "success"}), "completed", "success")
		v.repo.SetRun(v.pull.RunWorkflow("docs.yml", githubtest.Job{Name: "test", Conclusion: "cancelled"}), "completed", "cancelled")
		require.Empty(t, v.news(), "the failed run was replaced")
		v.repo.SetRun(v.pull.RunWorkflow("broken.yml"), "completed", "startup_failure")
		require.Equal(t, []string{checksFailed}, v.news())
	})
}

func TestPollingFindsConflictsAndCloses(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		v.news() // until it is no longer among the changed issues
		read := v.Count("repos/get")
		v.repo.MoveBase()
		require.Empty(t, v.news(), "UNKNOWN is no conflict")
		require.Equal(t, read, v.Count("repos/get"), "a harmless move costs nothing")
		for range 2 {
			v.repo.MoveBase(v.pull)
			require.Equal(t, []string{conflicted}, v.news())
			v.repo.MoveBase(v.pull)
			require.Empty(t, v.news())
			v.pull.Push("mona")
			require.Empty(t, v.news())
		}
		v.pull.Close("lisa")
		require.Equal(t, []string{"pull_request.closed by lisa"}, v.news())
		v.repo.OpenPull("mona", closing("Fixes #1")).Close("ann") // between two polls
		fork := v.repo.OpenPull("eve", closing("Fixes #1"))
		fork.Review("lisa", "changes_requested", "No")
		fork.Status("ci", "failure")
		require.Equal(t, []string{"pull_request.closed by ann"}, v.news())
	})
}

func TestTheCatchUpFindsAConflictWithABusyBase(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	v.r.scheduler.Fast = 0
	for range 12 {
		v.repo.MoveBase(v.pull)
		v.r.run(time.Minute)
	}
	require.Contains(t, v.changes(&v.last), conflicted)
}

func TestAnUnreadablePartIsTheOnlyOneLost(t *testing.T) {
	t.Parallel()
	for permissions, want := range map[string]string{"": "", "statuses:read": "deploy", "actions:read": "ci.yml"} {
		v := newReviewing(t, func(gh *githubtest.GitHub) string {
			return gh.NewToken(githubtest.Me, strings.Fields("issues:write pull_requests:read "+permissions)...)
		})
		v.repo.MakePrivate()
		v.pull.Status("deploy", "failure")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml"), "completed", "failure")
		v.pull.Review("lisa", "approved", "")
		require.Contains(t, v.news(), "pull_request.approved by lisa")
		var names strings.Builder
		for _, check := range v.feedback().FailedChecks() {
			names.WriteString(check.Name)
		}
		require.Equal(t, want, names.String())
		require.Empty(t, v.follow().Problem)
	}
}

func TestAFailingPartIsNamedAndRetried(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	fail := func(part string) {
		v.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if text, _ := r.Body["query"].(string); strings.Contains(r.Operation+text, part) {
				return &githubtest.Answer{Status: http.StatusBadGateway}
			}
			return nil
		})
	}
	fail("originalLine")
	v.pull.Review("lisa", "changes_requested", "No")
	v.pull.Status("ci", "failure")
	require.Equal(t, []string{checksFailed}, v.news())
	require.Contains(t, v.follow().Problem, "the reviews and checks of octo/hello#2")

	fail("list-workflow-runs")
	v.pull.Push("mona")
	v.pull.Status("ci", "failure")
	require.Equal(t, []string{"pull_request.changes_requested by lisa"}, v.news(), "a workflow may still run")
	v.Intercept(nil)
	require.Equal(t, []string{checksFailed}, v.news())
	require.Empty(t, v.follow().Problem)
}

func TestANewRepositorysFeedbackIsNoNews(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	lib := v.Repo("octo/lib")
	lib.Open("mona", githubtest.IssueSpec{})
	old := lib.OpenPull("mona", closing("Closes #1"))
	old.Review("lisa", "changes_requested", "No")
	old.Status("ci", "failure")
	lib.MoveBase(old)
	v.pull.Review("ann", "approved", "")
	v.pass(2 * time.Second)
	v.connect(repositories("octo/hello", "octo/lib"))
	require.Equal(t, []string{"pull_request.approved by ann"}, v.news())
	old.Review("lisa", "approved", "")
	require.Equal(t, []string{"pull_request.approved by lisa"}, v.news())
}

func TestFeedbackFiresOnceAfterAnyCrash(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	for steps := int64(1); ; steps++ {
		v.pull.Reopen("mona")
		v.pull.Review("lisa", "approved", "")
		v.pull.Close("ann")
		v.pass(provider.PollEveryDefault)
		dying := v.replica("r2", steps)
		dying.Trust = v.r.Trust
		_ = dying.scheduler.Round(dying.ctx)
		v.pass(provider.PollEveryDefault)
		v.r.rounds()
		require.Equal(t, []string{"pull_request.approved by lisa", "pull_request.closed by ann"}, slices.DeleteFunc(v.changes(&v.last), func(e string) bool {
			return !strings.HasPrefix(e, "pull_request.")
		}), "killed after %d steps", steps)
		if dying.ctx.Err() == nil {
			require.Greater(t, steps, int64(8))
			return
		}
	}
}

// idlePulls returns a private repository with n open pull requests, which have a review and finished checks.
// Its hook has all that `connect` turns on.
func idlePulls(t testing.TB, token func(*githubtest.GitHub) string, n int) *reviewing {
	t.Helper()
	v := newReviewing(t, token)
	v.repo.MakePrivate()
	v.connect(func(h *trigger.HookSpec) { h.Blockers = new(true) })
	for range n - 1 {
		v.pull = v.repo.OpenPull("mona", closing("Fixes "+v.repo.Open("mona", githubtest.IssueSpec{}).URL()))
		v.pull.Review("lisa", "commented", "", githubtest.Inline{Path: "a.go", Line: 1, Text: "Fine"})
		v.pull.Status("deploy", "success")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "test", Conclusion: "success"}), "completed", "success")
	}
	v.r.run(90 * time.Second)
	require.Len(t, v.feedback().Reviews, 1)
	return v
}

// hourly polls for a while, in which the base moves each minute, and returns the costs of an hour.
func (v *reviewing) hourly(minutes int) (requests, points int) {
	requestsBefore, pointsBefore := v.Used()
	for range minutes {
		v.repo.MoveBase()
		v.r.run(time.Minute)
	}
	requests, points = v.Used()
	return (requests - requestsBefore) * 60 / minutes, (points - pointsBefore) * 60 / minutes
}

func TestIdlePullRequestsAreCheapAndAllPolled(t *testing.T) {
	t.Parallel()
	v := idlePulls(t, fineGrained, githubapi.PullsMax+1)
	requests, points := v.hourly(5)
	require.Less(t, requests, 1000)
	require.Less(t, points, 1000)
	v.news()
	v.repo.MoveBase(v.pull)
	require.Equal(t, []string{conflicted}, append(v.news(), v.news()...))
	v.pull.Status("deploy", "failure")
	v.r.run(15 * time.Minute)
	require.Equal(t, []string{checksFailed}, v.news())
}

// BenchmarkIdlePullRequests counts what an hour of polling takes of GitHub's limits, which are 5,000 each.
func BenchmarkIdlePullRequests(b *testing.B) {
	for name, token := range map[string]func(*githubtest.GitHub) string{"classic": classic, "fine-grained": fineGrained} {
		b.Run(name, func(b *testing.B) {
			v := idlePulls(b, token, 50)
			var requests, points int
			for b.Loop() {
				requests, points = v.hourly(60)
			}
			require.Less(b, max(requests, points), 1000)
			b.ReportMetric(float64(requests), "requests/h")
			b.ReportMetric(float64(points), "points/h")
		})
	}
}
