package follow

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPollingFindsThreads(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	require.Empty(t, v.feedback().Threads)
	require.Equal(t, 2, v.feedback().LeftOut, "the App's summary and finding")
	v.news() // until it is no longer among the changed issues
	v.connect(func(h *trigger.HookSpec) { h.ReviewBots = []string{"@Copilot"} })
	require.Empty(t, v.news())
	require.Equal(t, githubtest.AppSummary, v.feedback().BotReviews[0].Text)
	require.Equal(t, tracker.Place{Path: "app.txt", StartLine: 12, Line: 18}, v.feedback().Threads[0].Place)
	require.Zero(t, v.feedback().LeftOut)

	v.pull.Review(githubtest.Me, "pending", "", githubtest.Inline{ReplyTo: v.pull.AppThread(), Text: "A draft"})
	v.pull.Review("lisa", "commented", "", githubtest.Inline{ReplyTo: v.pull.AppThread(), Text: "Thanks"})
	v.pull.Push("mona")
	require.Empty(t, v.news(), "a bare reply is no review")
	thread := v.feedback().Threads[0]
	require.Equal(t, tracker.Place{Path: "app.txt", StartLine: 12, Line: 18, Outdated: true}, thread.Place)
	require.Len(t, thread.Comments, 2)

	v.pull.AppThread().Resolve("lisa")
	v.pull.Review("lisa", "commented", "", githubtest.Inline{Path: "a.go", Line: 3, Text: "Rename"})
	require.Equal(t, []string{"pull_request.reviewed by lisa"}, v.news())
	require.Len(t, v.feedback().Threads, 1)
	require.Equal(t, tracker.Place{Path: "a.go", Line: 3}, v.feedback().Threads[0].Place)
}

func TestTheThreadOfADismissedReviewStays(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, fineGrained)
	v.pull = v.repo.Quiet().OpenPull("mona", closing("Fixes #1"))
	v.pull.Review("lisa", "approved", "", githubtest.Inline{Path: "a.go", Line: 3, Text: "Rename"}).Dismiss("mona")
	require.Empty(t, v.news())
	require.Equal(t, "Rename", v.feedback().Threads[0].Comments[0].Text)
	require.True(t, v.feedback().NoChecks)
}

func TestEachFailedJobHasItsLogAndItsStateOnTheBase(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		failing := func(names ...string) (jobs []githubtest.Job) {
			for _, name := range names {
				jobs = append(jobs, githubtest.Job{Name: name, Conclusion: "failure", Log: "##[error]" + name})
			}
			return jobs
		}
		v.connect(func(h *trigger.HookSpec) { h.IgnoreChecks = []string{"codecov/*", "docs.yml", "flaky (*)"} })
		v.pull.FinishOnBase("ci.yml", "failure", failing("a")[0], githubtest.Job{Name: "b", Conclusion: "success"})
		v.pull.FinishOnBase("e2e.yml", "success", failing("d")...)
		v.pull.Push("lisa")
		v.pull.Status("codecov/patch", "pending")
		v.repo.SetRun(v.pull.RunWorkflow("deploy.yml"), "waiting", "")
		v.repo.SetRun(v.pull.RunWorkflow("docs.yml", failing("links")...), "completed", "failure")
		v.repo.SetRun(v.pull.RunWorkflow("more.yml", failing("flaky (linux, 22)")...), "completed", "failure")
		require.Empty(t, v.news())
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", failing("a", "b", "c")...), "completed", "failure")
		require.Equal(t, []string{checksFailed}, v.news())
		v.repo.SetRun(v.pull.RunWorkflow("e2e.yml", failing("d")...), "completed", "failure")
		require.Equal(t, []string{checksFailed}, v.news(), "a late failure")

		onBase := make(map[string]tracker.CheckState)
		for _, c := range v.feedback().FailedChecks() {
			require.Equal(t, "##[error]"+c.Name, c.Log)
			onBase[c.Name] = c.Base
		}
		require.Equal(t, map[string]tracker.CheckState{"a": "failed", "b": "passed", "c": "absent", "d": "passed"}, onBase)
		require.Equal(t, "lisa", v.feedback().PushedBy)
	})
}

func TestACheckWithoutALogHasItsAnnotations(t *testing.T) {
	t.Parallel()
	v := newReviewing(t, classic)
	var all []githubtest.Annotation
	for line := range 12 {
		all = append(all, githubtest.Annotation{Path: "b.go", Line: line + 1, Level: "notice", Message: "Unused"})
	}
	v.pull.Alert(append(all, githubtest.Annotation{Path: "a.go", Line: 7, Level: "failure", Message: "It logs " + githubtest.Token})...)
	require.Equal(t, []string{checksFailed}, v.news())
	require.Regexp(t, `^The annotations have the details.\na.go:7: failure: It logs \*+\n(b.go:\d: notice: Unused\n){9}.*left out: 3$`, v.feedback().FailedChecks()[0].Log)
	require.Equal(t, 1, v.Count("checks/list-annotations"))
}

func TestRunsWithTheirOwnNamesAreFoundOnTheBase(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		runs := 0
		runName := func(map[string]any) string {
			runs++
			return fmt.Sprint("Build ", runs)
		}
		job := githubtest.Job{Name: "test", Conclusion: "failure"}
		for file, onBase := range map[string]string{"ci.yml": "failure", "e2e.yml": "success"} {
			v.repo.AddWorkflow(githubtest.Workflow{File: file, Title: runName})
			v.pull.FinishOnBase(file, onBase, job)
			v.repo.SetRun(v.pull.RunWorkflow(file, job), "completed", "failure")
		}
		require.Equal(t, []string{checksFailed}, v.news())
		failed := v.feedback().FailedChecks()
		require.Len(t, failed, 2)
		require.ElementsMatch(t, []tracker.CheckState{"failed", "passed"}, []tracker.CheckState{failed[0].Base, failed[1].Base})
	})
}
