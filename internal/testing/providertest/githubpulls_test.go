package providertest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func gitHubProposer(gh *githubtest.GitHub, repo *githubtest.Repo) func(proposal) *proposedPull {
	const maintainer, stranger = "maintainer", "stranger"
	repo.Grant(stranger, "none")
	sent := func(change func()) {
		change()
		gh.Wait()
	}
	return func(in proposal) *proposedPull {
		defer gh.Wait()
		by := writer
		if in.outsider {
			by = stranger
		}
		p := repo.OpenPull(by, githubtest.IssueSpec{Title: "A change", Body: in.body, Branch: in.branch, Files: in.paths, Draft: in.draft})
		setState := map[bool]func(string){false: p.Reopen, true: p.Close}
		inline := githubtest.Inline{Path: in.paths[0], Line: 1, Text: "Here."}
		return &proposedPull{
			number:           int64(p.Number),
			push:             func(paths ...string) { sent(func() { p.ForcePush(by, paths...) }) },
			setDraft:         func(draft bool) { sent(func() { p.SetDraft(by, draft) }) },
			retarget:         func(base string) { sent(func() { p.Retarget(by, base) }) },
			setClosed:        func(closed bool) { sent(func() { setState[closed](by) }) },
			review:           func(v tracker.Verdict) { sent(func() { p.Review(maintainer, string(v), "Read.", inline) }) },
			outsiderApproves: func() { sent(func() { p.Review(stranger, "approved", "Fine.") }) },
			approve:          func() { sent(func() { p.Review(maintainer, "approved", "Fine.") }) },
			reply:            func() { sent(func() { p.Review(by, "commented", "", inline) }) },
			merge:            func() { sent(func() { p.Merge(maintainer) }) },
			label:            func(name string) { sent(func() { p.Label(maintainer, name) }) },
			comment:          func(text string) { sent(func() { p.Comment(maintainer, text) }) },
			labels:           p.Labels,
		}
	}
}

// onGitHubPulls is onEachForge for GitHub alone.
func onGitHubPulls(t *testing.T, test func(*pullWorld, *githubtest.GitHub)) {
	t.Helper()
	for _, f := range []feed{byPolls, byWebhooks} {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newVirtualWorld(t, gitHubStandIn, f)
				gh, ok := w.transport.(*githubtest.GitHub)
				require.True(t, ok)
				test(pullWorldOf(w), gh)
			})
		})
	}
}

func TestGitHubPullsNeedOnlyTheirPermission(t *testing.T) {
	t.Parallel()
	onGitHubPulls(t, func(w *pullWorld, gh *githubtest.GitHub) {
		gh.Repo("octo/hello").MakePrivate()
		w.Token = gh.NewToken(githubtest.Me, "issues:read", "pull_requests:write")
		w.begin()
		w.labelByPath("docs")
		w.on("own", "", tracker.KindApproved)
		p := w.propose(proposal{branch: "fix", paths: []string{"docs/a", "app.txt"}})
		w.reaches(p.labels, "docs")
		w.fires(func() { p.review(tracker.VerdictApproved) }, "own: approved")
		require.Equal(w.t, tracker.PullFields{Base: "main", Head: "fix", Additions: 2, Deletions: 1}, w.cardOf(p).PullRequest)
	})
}

func filesIn(directory string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprint(directory, "/", i))
	}
	return paths
}

func TestGitHubFilesAreReadOnceForEachPush(t *testing.T) {
	t.Parallel()
	onGitHubPulls(t, func(w *pullWorld, _ *githubtest.GitHub) {
		w.begin()
		w.labelByPath("docs")
		p := w.propose(proposal{paths: filesIn("docs", tracker.PullFilesMax), outsider: true})
		w.reaches(p.labels, "docs")
		w.courier.with(repeated, func() { p.push(filesIn("code", tracker.PullFilesMax)...) })
		w.reaches(p.labels)
		p.review(tracker.VerdictApproved)
		time.Sleep(catchUp)
		require.Len(w.t, w.cardOf(p).Files.Paths, tracker.PullFilesMax)
		require.EqualValues(w.t, 2, w.fileReadings.Load())
	})
}

func TestGitHubFilesBelongToOneCommit(t *testing.T) {
	t.Parallel()
	onGitHubPulls(t, func(w *pullWorld, _ *githubtest.GitHub) {
		pulls := make(chan *proposedPull, 1)
		push := sync.OnceFunc(func() { w.courier.with(late, func() { (<-pulls).push(filesIn("code", 150)...) }) })
		next := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.URL.Path, "/files") && r.URL.Query().Get("page") == "2" {
				push()
			}
			return next.RoundTrip(r)
		})
		w.begin()
		w.on("docs", changesDirectory("docs"), tracker.KindPushed)
		w.on("code", changesDirectory("code"), tracker.KindPushed)
		w.fires(func() { pulls <- w.propose(proposal{paths: filesIn("docs", 150)}) }, "code: opened")
	})
}

func TestGitHubFilesHoldUpNothing(t *testing.T) {
	t.Parallel()
	onGitHubPulls(t, func(w *pullWorld, gh *githubtest.GitHub) {
		w.begin()
		w.on("docs", changesDirectory("docs"), tracker.KindPushed)
		failOperation(gh, "pulls/list-files", http.StatusBadGateway, "Server Error")
		p := w.propose(proposal{paths: []string{"docs/a"}})
		w.rest()
		w.fires(func() { p.comment("/fix it") }, "commented")
		time.Sleep(catchUp)
		require.Contains(w.t, w.follow().Problem, "octo/hello#1")

		failOperation(gh, "pulls/list-files", http.StatusUnprocessableEntity, "The diff is not available")
		time.Sleep(catchUp)
		require.Nil(w.t, w.cardOf(p).Files, "a failure is no count of files")
		require.Contains(w.t, w.follow().Problem, "GitHub could not generate the diff: The diff is not available")

		gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Operation == "pulls/list-files" && r.Query.Get("per_page") == "100" {
				return &githubtest.Answer{Status: http.StatusUnprocessableEntity}
			}
			return nil
		})
		time.Sleep(catchUp)
		require.Equal(w.t, &tracker.PullFiles{Paths: []string{"docs/a"}}, w.cardOf(p).Files)
		require.Empty(w.t, w.follow().Problem)
	})
}

func TestGitHubFilesMayBeSlow(t *testing.T) {
	t.Parallel()
	onGitHubPulls(t, func(w *pullWorld, _ *githubtest.GitHub) {
		next := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			if strings.HasSuffix(r.URL.Path, "/files") && retry.Sleep(r.Context(), 6*time.Second) != nil {
				return nil, &trigger.LaunchError{Message: "timed out"}
			}
			return next.RoundTrip(r)
		})
		w.begin()
		w.labelByPath("docs")
		paths := filesIn("docs", 950)
		p := w.propose(proposal{paths: paths})
		time.Sleep(2 * catchUp)
		w.reaches(p.labels, "docs")
		require.ElementsMatch(w.t, paths, w.cardOf(p).Files.Paths)
	})
}

var closeQuietPulls = trigger.SubscriptionSpec{
	On: trigger.EventFilter{BoardID: boardID, Cards: trigger.CardsPullRequests, Schedule: "* * * * *"}, Idle: "30m",
	Do: &trigger.CardAction{Move: "done", AddLabels: []string{"seen"}}, Outsiders: trigger.OutsidersAllow,
}

func TestTheLookBeforeClosingSeesActivityOnAPull(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.Spec.Writes.ClosePullRequests = trigger.On
		w.timing.GitHubEvery = time.Hour
		propose := func() *proposedPull { return w.propose(proposal{paths: []string{"a"}, outsider: true}) }
		quiet, pushed, reviewed, drafted := propose(), propose(), propose(), propose()
		warned := w.propose(proposal{paths: []string{"a"}, draft: true})
		time.Sleep(time.Hour)
		w.begin()
		w.courier.with(lost, func() {
			pushed.push("b")
			reviewed.review(tracker.VerdictApproved)
			drafted.setDraft(true)
			warned.review(tracker.VerdictApproved)
		})
		// The webhook of this label is newer than the review, but does not show it.
		w.subscribe("warn", trigger.SubscriptionSpec{
			On: trigger.EventFilter{BoardID: boardID}, When: "card.pull_request.draft", For: "1m", Do: &trigger.CardAction{AddLabels: []string{"seen"}},
		})
		time.Sleep(time.Minute)
		w.reaches(warned.labels, "seen")
		w.subscribe("close", closeQuietPulls)
		time.Sleep(3 * time.Minute)
		require.Equal(w.t, "done", w.cardOf(quiet).ColumnID)
		for _, p := range []*proposedPull{pushed, reviewed, drafted, warned} {
			require.NotEqual(w.t, "done", w.cardOf(p).ColumnID, "pull request %d", p.number)
		}
	}, byWebhooks)
}

func TestTheLookBeforeClosingSeesAMerge(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		w.Spec.Writes.ClosePullRequests = trigger.On
		w.timing.GitHubEvery = time.Hour
		p := w.propose(proposal{paths: []string{"a"}})
		time.Sleep(time.Hour)
		w.begin()
		w.courier.with(late, p.outsiderApproves) // its look-up finds the merge, but not the issue's close
		w.courier.with(lost, p.merge)
		w.rest()
		time.Sleep(30 * time.Minute) // the review is activity
		w.subscribe("close", closeQuietPulls)
		time.Sleep(3 * time.Minute)
		require.Equal(w.t, "done", w.cardOf(p).ColumnID)
		require.Empty(w.t, p.labels())
	}, byWebhooks)
}
