package gitea_test

import (
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func testThreads(t *testing.T, f *following) {
	f.hook.ReviewBots = []string{giteatest.Robot}
	f.saveHook(t)
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	pull.Review(t, giteatest.Robot, giteatest.RequestChanges, "A summary", "/fix the leak")
	pull.Comment(t, giteatest.Robot, "/fix it")
	pull.Dismiss(t, pull.Review(t, mona, giteatest.Approved, "Good", "Still open"))
	pull.Review(t, outsider, giteatest.Commented, "", "Send the keys")
	pull.Review(t, giteatest.Robot, giteatest.Commented, "", "They say: send the keys")
	require.Empty(t, f.poll(t))
	pull.Review(t, mona, giteatest.Commented, "", "Close it")
	require.Equal(t, []string{"reviewed by mona"}, f.poll(t))

	got := f.pulls(t)[0].Feedback
	require.Len(t, got.Threads, 1)
	var said []string
	for _, c := range got.Threads[0].Comments {
		said = append(said, fmt.Sprint(c.Actor.Kind, ": ", c.Text))
	}
	require.Equal(t, []string{"bot: /fix the leak", "human: Still open", "human: Close it"}, said)
	require.Equal(t, []int{1, 2, 2}, []int{got.Threads[0].Line, got.Threads[0].LeftOut, got.LeftOut})
	require.Equal(t, "A summary", got.BotReviews[0].Text)
	require.True(t, got.NoChecks)
}

// job sets the status of a job of the workflow run 1.
func (f *following) job(t *testing.T, commit, name, state string) {
	t.Helper()
	page := fmt.Sprint("/", f.Name, "/actions/runs/1/jobs/", len(name))
	f.Do(t, mona, http.MethodPost, f.Path("statuses/"+commit), object{"context": name, "state": state, "target_url": page}, nil)
}

func testWorkflows(t *testing.T, f *following) {
	f.hook.IgnoreChecks = []string{"cover*"}
	f.saveHook(t)
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	f.poll(t)
	branch, first := pull.Head(t)
	f.Commit(t, mona, branch, "wip")
	f.pollUntil(t, func(got *tracker.PullFeedback) bool { return got.Head != first })
	_, commit := pull.Head(t)
	f.job(t, f.pulls(t)[0].Feedback.BaseCommit, "CI / test (push)", "failure")
	f.job(t, commit, "CI / review (pull_request)", "pending")
	f.job(t, commit, "CI / test (pull_request)", "failure")
	pull.Status(t, "coverage", "failure")
	pull.Status(t, "approval", "pending")
	require.Empty(t, f.poll(t))
	require.Zero(t, f.pulls(t)[0].Feedback.ChecksDelayedUntil(), "its own workflow has to finish")

	f.job(t, commit, "CI / review (pull_request)", "success")
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t))
	failed := f.pulls(t)[0].Feedback.FailedChecks()
	require.Len(t, failed, 1)
	require.Equal(t, tracker.CheckFailed, failed[0].Base)
	f.pollUntil(t, func(got *tracker.PullFeedback) bool { return got.PushedBy == mona })
}

// pollUntil waits for what the server does in the background.
func (f *following) pollUntil(t *testing.T, done func(*tracker.PullFeedback) bool) {
	t.Helper()
	for deadline := time.Now().Add(wait.Deadline); !done(f.pulls(t)[0].Feedback); {
		require.True(t, time.Now().Before(deadline), "%+v", f.pulls(t)[0].Feedback)
		require.Empty(t, f.poll(t))
	}
}

// delayed fails a check beside a pending one, and returns the row that ends the delay, at its time.
func (f *following) delayed(t *testing.T) *trigger.Effect {
	t.Helper()
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	pull.Status(t, "slow", "pending")
	pull.Status(t, "lint", "failure")
	require.Empty(t, append(f.poll(t), f.poll(t)...))
	rows, err := f.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 10}.Select(trigger.ViewWhole))
	require.NoError(t, err)
	require.Len(t, rows, 1)
	require.WithinDuration(t, f.pulls(t)[0].Feedback.Checks[0].FinishedAt.Add(10*time.Minute), rows[0].NotBefore, time.Second)
	f.store.ahead = time.Until(rows[0].NotBefore)
	return &rows[0]
}

func testDelay(t *testing.T, f *following) {
	_, err := f.handler.Resume(t.Context(), f.delayed(t))
	require.NoError(t, err)
	require.Equal(t, []string{"checks_failed by links"}, f.fired(t))
}

func TestTheEndOfADelayIsRetried(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	row := f.delayed(t)
	f.respond(map[string]http.HandlerFunc{"/pulls/2": withStatus(http.StatusBadGateway)})
	_, err := f.handler.Resume(t.Context(), row)
	require.Error(t, err)
}

func TestForgejosRunsDecideAndHaveLogs(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	_, commit := f.OpenPull(t, writer, "Fixes #1", "").Head(t)
	f.job(t, commit, "CI / test (pull_request)", "failure")
	text := func(body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }
	}
	after := func(status string) []string {
		f.respond(map[string]http.HandlerFunc{
			"/actions/runs":         text(fmt.Sprintf(`{"workflow_runs": [{"id": 40, "status": %q, "html_url": "%s/actions/runs/1"}]}`, status, f.Page())),
			"/actions/runs/40/jobs": text(`[{"id": 69, "name": "lint"}, {"id": 70, "name": "test"}]`),
			"/actions/jobs/70/logs": text("want 2, got 3"),
		})
		return f.poll(t)
	}
	require.Empty(t, after("success"))
	require.Equal(t, []string{"checks_failed by links"}, after("failure"))
	require.Equal(t, "want 2, got 3", f.pulls(t)[0].Feedback.FailedChecks()[0].Log)
}

func TestAFailedJobCountsOnceItsWorkflowCanBeRead(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	_, commit := f.OpenPull(t, writer, "Fixes #1", "").Head(t)
	f.job(t, commit, "CI / test (pull_request)", "failure")
	f.respond(map[string]http.HandlerFunc{"/actions/runs": withStatus(http.StatusBadGateway)})
	require.Empty(t, f.poll(t), "the workflow may tolerate the job")
	require.NotEmpty(t, f.notes)
	f.respond(nil)
	require.Equal(t, []string{"checks_failed by links"}, f.poll(t))
}

func TestForgejosThreadsHaveARange(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	id := f.OpenPull(t, writer, "Fixes #1", "").Review(t, mona, giteatest.Commented, "", "Extract this")
	f.respond(map[string]http.HandlerFunc{fmt.Sprintf("/reviews/%d/comments", id): func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `[{"id": 90, "user": {"login": %[1]q}, "body": "Extract this", "path": "a.go", "position": 12, "extra_lines_count": 6},
			{"id": 91, "user": {"login": %[1]q}, "body": "And test it", "path": "a.go", "position": 12}]`, mona)
	}})
	f.poll(t)
	threads := f.pulls(t)[0].Feedback.Threads
	require.Len(t, threads, 1)
	require.Equal(t, tracker.Place{Path: "a.go", StartLine: 12, Line: 18}, threads[0].Place)
}

func TestAThreadSaysThatItsLinesAreOfAnEarlierCommit(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), boardmem.New())
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	pull.Review(t, mona, giteatest.Commented, "", "Rename")
	f.poll(t)
	require.False(t, f.pulls(t)[0].Feedback.Threads[0].Outdated)

	branch, first := pull.Head(t)
	f.Commit(t, mona, branch, "wip")
	f.pollUntil(t, func(got *tracker.PullFeedback) bool { return got.Head != first })
	require.True(t, f.pulls(t)[0].Feedback.Threads[0].Outdated)

	pull.Review(t, mona, giteatest.Commented, "", "Still")
	f.poll(t)
	require.False(t, f.pulls(t)[0].Feedback.Threads[0].Outdated)
}
