package follow

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These are texts by which the requests for the parts of an issue are recognized.
const (
	askLinks    = "mergedBy"
	askComments = "comments:true"
	askBlockers = "blockedBy"
	askHistory  = "timelineItems"
	askStatus   = "projectItems"
)

// failures are the ways in which GitHub fails a query.
var failures = map[string]githubtest.Answer{
	"502": {Status: http.StatusBadGateway, Body: map[string]any{"message": "Something went wrong"}},
	"denied": {Status: http.StatusOK, Body: map[string]any{"errors": []map[string]any{
		{"type": "FORBIDDEN", "path": []any{"nodes", 0, "field"}, "message": "Resource not accessible by integration"},
	}}},
}

// fail makes GitHub fail the requests that have all of some texts, until repair is called.
func (w *world) fail(answer githubtest.Answer, texts ...string) (repair func()) {
	var failed atomic.Int64
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		request := fmt.Sprint(q.Body)
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(request, text) }) {
			return nil
		}
		failed.Add(1)
		return &answer
	})
	return func() {
		require.NotZero(w.t, failed.Load(), "no request failed")
		w.Intercept(nil)
	}
}

func everything(h *trigger.HookSpec) {
	talking(h)
	h.LinkPullRequests = true
}

func blank(int) githubtest.IssueSpec { return githubtest.IssueSpec{} }

// wait lets a time pass that is longer than the overlap, with few polls.
func (p *process) wait() {
	for range 4 {
		p.w.pass(time.Minute)
		p.rounds()
	}
}

func TestAPrivateRepositoryWithAnOpenPullRequest(t *testing.T) {
	inWorlds(t, func(t *testing.T, w *world) {
		repo := w.Repo("octo/hello").MakePrivate()
		issues := repo.Fill(2, blank)
		pull := repo.OpenPull("mona", closing("Fixes #1"))
		other := repo.OpenPull("mona", closing("Fixes #2"))
		other.Retarget("mona", "release")
		w.pass(time.Hour)
		w.connect(everything)
		r := w.poller().as(w.NewToken("robot", "issues:write", "pull_requests:read"))
		r.run(time.Second)
		require.Empty(t, w.follow().Problem)
		_, last := w.events(0)
		issues[0].Label("mona", "agent")
		pull.Merge("lisa")
		other.Merge("lisa")
		r.run(20 * time.Second)
		require.Equal(t, []string{"card.labeled by mona +agent", "pull_request.merged by lisa"}, w.changes(&last))
		require.Empty(t, w.cardOf(issues[1]).Links, "it is not for the default branch")
	})
}

func TestAnOptionalPartStopsNoLabelAndLosesNothing(t *testing.T) {
	t.Parallel()
	const merged, commented, blocked = "pull_request.merged by lisa", "card.commented by lisa", "card.blockers_changed by import"
	for part, late := range map[string]string{askLinks: merged, askComments: commented, askBlockers: blocked} {
		for how, answer := range failures {
			for _, fast := range []time.Duration{0, poll.FastDefault} {
				t.Run(fmt.Sprint(part, " ", how, " ", fast), func(t *testing.T) {
					t.Parallel()
					w := newWorld(t, newMem())
					repo := w.Repo("octo/hello")
					issues := repo.Fill(2, blank)
					pull := repo.OpenPull("mona", closing("Fixes #1"))
					w.pass(time.Hour)
					w.connect(everything)
					r := w.replica("r1", forever)
					r.scheduler.Fast = fast
					r.rounds()
					_, last := w.events(0)

					repair := w.fail(answer, part)
					w.pass(time.Second)
					pull.Merge("lisa")
					issues[0].BlockBy("mona", issues[1])
					issues[0].Comment("lisa", "/fix")
					issues[0].Label("mona", "agent")
					all := []string{merged, commented, blocked, "card.labeled by mona +agent"}
					require.ElementsMatch(t, slices.DeleteFunc(all, func(e string) bool { return e == late }), w.looks(r, last))
					require.Contains(t, w.follow().Problem, "GitHub returns errors for octo/hello#")
					_, last = w.events(last)

					// The next comparison of the issue must not take what was skipped for old.
					issues[0].Close("mona")
					require.Equal(t, []string{"card.moved by mona open → done"}, w.looks(r, last))
					_, last = w.events(last)
					repair()
					issues[0].Label("mona", "more")
					pull.Label("mona", "more")
					r = w.replica("r2", forever)
					require.ElementsMatch(t, []string{late, "card.labeled by mona +more"}, w.looks(r, last))
					require.Empty(t, w.follow().Problem)
					require.Empty(t, w.follow().Skipped)
				})
			}
		}
	}
}

func TestAnOptionalPartStopsNoImport(t *testing.T) {
	t.Parallel()
	for _, part := range []string{askLinks, askComments, askBlockers} {
		for how, answer := range failures {
			t.Run(part+" "+how, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newMem())
				repo := w.Repo("octo/hello")
				issues := repo.Fill(2, blank)
				issues[0].Comment("lisa", "/fix long ago")
				issues[0].BlockBy("mona", issues[1])
				repo.OpenPull("mona", closing("Fixes #1"))
				w.pass(time.Hour)
				repair := w.fail(answer, part)
				w.connect(everything)
				r := w.poller()
				r.run(time.Second)
				require.NotZero(t, w.follow().Import.EndedAt)
				require.Contains(t, w.follow().Problem, "GitHub returns errors for octo/hello#")
				_, last := w.events(0)
				issues[1].Label("mona", "agent")
				r.wait()
				require.Equal(t, []string{"card.labeled by mona +agent"}, w.changes(&last))

				repair()
				r.wait()
				require.Empty(t, w.follow().Problem)
				require.Len(t, w.cardOf(issues[0]).Links, 1)
				require.Len(t, w.cardOf(issues[0]).BlockedBy, 1)
				require.Equal(t, []string{"lisa: /fix long ago"}, w.commentsOf(issues[0]))
				require.NotContains(t, w.changes(&last), "card.commented by lisa")
			})
		}
	}
}

func TestOneIssueStopsNoOther(t *testing.T) {
	t.Parallel()
	for _, part := range []string{askHistory, askComments, askBlockers} {
		for how, answer := range failures {
			t.Run(part+" "+how, func(t *testing.T) {
				t.Parallel()
				w := newWorld(t, newMem())
				issues := w.Repo("octo/hello").Fill(3, blank)
				w.connect(everything)
				r := w.poller()
				r.run(time.Second)
				_, last := w.events(0)
				repair := w.fail(answer, part, issues[0].NodeID)
				issues[0].Comment("eve", "first")
				issues[1].BlockBy("mona", issues[2])
				issues[1].Label("mona", "agent")
				issues[1].Comment("lisa", "/fix")
				r.wait()
				got := w.changes(&last)
				require.Subset(t, got, []string{"card.labeled by mona +agent", "card.commented by lisa"})
				require.Less(t, slices.Index(got, "card.blockers_changed by import"), slices.Index(got, "card.labeled by mona +agent"))
				require.Contains(t, w.follow().Problem, "GitHub returns errors for octo/hello#1 (")
				repair()
				r.wait()
				require.Contains(t, append(got, w.changes(&last)...), "card.commented by eve")
				require.Empty(t, w.follow().Problem)
			})
		}
	}
}

func TestMoreFailingIssuesThanAreRemembered(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issues := w.Repo("octo/hello").Fill(12, blank)
	w.connect(everything)
	r := w.poller()
	r.skippedMax = 8
	r.run(time.Second)
	_, last := w.events(0)
	repair := w.fail(failures["502"], askComments)
	for _, issue := range issues {
		issue.Comment("lisa", "/fix")
	}
	issues[len(issues)-1].Label("mona", "agent")
	r.wait()
	require.Equal(t, []string{"card.labeled by mona +agent"}, w.changes(&last))
	require.Contains(t, w.follow().Problem, "and 4 more")
	repair()
	r.wait()
	require.Equal(t, slices.Repeat([]string{"card.commented by lisa"}, len(issues)), w.changes(&last))
	require.Empty(t, w.follow().Problem)
}

func TestSlowFailuresDoNotUseUpTheTurn(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issues := w.Repo("octo/hello").Fill(30, blank)
	w.connect(everything)
	r := w.poller()
	r.run(time.Second)
	for _, issue := range issues {
		issue.Label("mona", "agent")
	}
	w.pass(2 * window.GitHubOverlap)
	began := w.now()
	w.Intercept(func(q githubtest.Request) *githubtest.Answer {
		if !strings.Contains(fmt.Sprint(q.Body), askComments) {
			return nil
		}
		if w.pass(10 * time.Second); w.now().Sub(began) > r.scheduler.Timing.Limit {
			r.kill() // the turn's deadline follows the real clock
		}
		return new(failures["502"])
	})
	r.scheduler.Own[githubsync.Provider] = func(ctx context.Context, turn *poll.Turn) error {
		defer r.kill() // one turn must do
		return r.Poll(ctx, turn)
	}
	r.rounds()
	require.True(t, w.cardOf(issues[29]).HasLabel("agent"))
}

func TestAMergeWhilePullRequestsAreDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello").MakePrivate()
	issue := repo.Fill(1, blank)[0]
	w.connect(everything)
	r := w.poller().as(w.NewToken("robot", "issues:read"))
	r.run(time.Second)
	_, last := w.events(0)
	repo.OpenPull("mona", closing("Fixes #1")).Merge("lisa")
	issue.Label("mona", "agent")
	r.wait()
	require.Equal(t, []string{"card.labeled by mona +agent"}, w.changes(&last))
	require.Equal(t, "octo/hello: the token may not read its pull requests: add the permission Pull requests", w.follow().Problem)
	r.as(githubtest.FineToken).wait()
	require.Equal(t, []string{"pull_request.merged by lisa"}, w.changes(&last))
	require.Empty(t, w.follow().Problem)
}

func TestFailingPullRequestsHideNoChangedIssue(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Fill(1, blank)[0]
	w.connect(everything)
	r := w.poller()
	r.run(time.Second)
	_, last := w.events(0)
	defer w.fail(failures["502"], "pullRequests(")()
	issue.Label("mona", "agent")
	r.wait()
	require.Equal(t, []string{"card.labeled by mona +agent"}, w.changes(&last))
}

func TestOversizedResponses(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issues := w.Repo("octo/hello").Fill(2, blank)
	w.connect(everything)
	r := w.poller()
	r.run(time.Second)
	_, last := w.events(0)
	issues[0].Comment("eve", strings.Repeat("x", 9<<20))
	issues[0].Label("mona", "big")
	issues[1].Label("mona", "agent")
	w.pass(2 * window.GitHubOverlap)
	r.rounds()
	require.Equal(t, []string{"card.labeled by mona +big", "card.labeled by mona +agent"}, w.changes(&last))
	require.Contains(t, w.follow().Problem, "octo/hello#1 (comments: ")
	require.Contains(t, w.follow().Problem, "larger than 8 MiB")
}

func TestAnOversizedBodyIsClipped(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Fill(1, func(int) githubtest.IssueSpec {
		return githubtest.IssueSpec{Body: strings.Repeat("ä", tracker.BodyMaxBytes/2+1)}
	})[0]
	r, last := w.connected("octo/hello")
	issue.Label("mona", "agent")
	require.Equal(t, []string{"card.labeled by mona +agent"}, w.looks(r, last))
	require.True(t, strings.HasSuffix(w.cardOf(issue).Body, "ä…"))
}

// onPlan connects the repository octo/hello and a project, on which the first two of three issues are.
func (w *world) onPlan() (*githubtest.Project, []*githubtest.Issue) {
	issues := w.Repo("octo/hello").Fill(3, blank)
	p := w.Project("octo", "Plan", "Todo", "Ready")
	p.Fill(issues[:2], func(int) string { return "Todo" })
	w.pass(time.Hour)
	w.connect(func(h *trigger.HookSpec) {
		h.Repositories = []string{"octo/hello"}
		h.Project = p.URL
	})
	return p, issues
}

func TestAFailingStatusStopsNoLabel(t *testing.T) {
	t.Parallel()
	for how, answer := range failures {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			p, issues := w.onPlan()
			r := w.poller()
			r.wait()
			_, last := w.events(0)
			repair := w.fail(answer, askStatus)
			p.Move("mona", issues[0], "Ready")
			r.wait()
			issues[0].Label("mona", "on")
			issues[2].Label("mona", "off")
			require.Equal(t, []string{"card.labeled by mona +on", "card.labeled by mona +off"}, w.looks(r, last))
			require.Contains(t, w.follow().Problem, "octo/hello#1")
			_, last = w.events(last)
			repair()
			require.Equal(t, []string{"card.moved by mona todo → ready"}, w.looks(r, last))
			require.Empty(t, w.follow().Problem)
		})
	}
}

func TestOneItemStopsNoOtherMove(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	p, issues := w.onPlan()
	r := w.poller()
	r.wait()
	_, last := w.events(0)
	p.FailStatus(issues[0], true)
	p.Move("lisa", issues[0], "Ready")
	p.Move("mona", issues[1], "Ready")
	require.Equal(t, []string{"card.moved by mona todo → ready"}, w.looks(r, last))
	require.Contains(t, w.follow().Problem, "octo/hello#1")
	_, last = w.events(last)
	p.FailStatus(issues[0], false)
	require.Equal(t, []string{"card.moved by lisa todo → ready"}, w.looks(r, last))
	require.Empty(t, w.follow().Problem)
}

func TestAFailingProjectDelaysTheImportOnlyBriefly(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	_, issues := w.onPlan()
	repair := w.fail(failures["502"], "items(first")
	r := w.poller()
	r.run(time.Second)
	issues[2].Label("mona", "agent")
	require.Contains(t, w.looks(r, 0), "card.labeled by mona +agent")
	require.NotEmpty(t, w.follow().Problem)
	_, last := w.events(0)
	repair()
	require.NotContains(t, strings.Join(w.looks(r, last), " "), "card.moved")
	require.Equal(t, "todo", w.cardOf(issues[0]).ColumnID)
}
