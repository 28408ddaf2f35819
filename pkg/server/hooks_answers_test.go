package server

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The hook follows no repository, so no catch-up brings the comments.
func TestAnAcknowledgedCommentSurvivesARestart(t *testing.T) {
	t.Parallel()
	c := newTalk(t, false)
	issue := c.open("mona")
	var down atomic.Bool
	down.Store(true)
	c.gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		if r.Operation == permissionLookUp && down.Load() {
			return &githubtest.Answer{Status: http.StatusBadGateway}
		}
		return nil
	})
	c.gh.Hold()
	issue.Comment("mona", "/fix it")
	issue.Comment("eve", "/fix mine")
	for _, d := range c.gh.Held() {
		require.Equal(t, http.StatusAccepted, d.Send())
	}
	c.server.Stop()
	require.Empty(t, c.heard())

	down.Store(false)
	next, err := New(c.server.p)
	require.NoError(t, err)
	require.NoError(t, next.Start(t.Context()))
	t.Cleanup(next.Stop)
	require.Eventually(t, func() bool { return len(c.heard()) >= 2 }, servertest.Wait, servertest.Tick)
	require.Equal(t, []string{"/fix it human trusted", "/fix mine human outsider"}, c.heard())
}

func TestACommentThatCannotBeStoredIsRejected(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	b := setup(t, withGitHub(t))
	b.connect(t, gh, func(h *trigger.Hook) { h.Comments = new(true) })
	gh.Hold()
	issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	issue.Comment("mona", "one")
	issue.Comment("mona", "two")
	held := slices.DeleteFunc(gh.Held(), func(d *githubtest.Delivery) bool { return d.Event != "issue_comment" })
	require.Equal(t, http.StatusAccepted, held[0].Send())
	b.Store.Fail("EffectMaterialize")
	require.Equal(t, http.StatusServiceUnavailable, held[1].Send())
}

// startConversing returns a replica whose hook reads the comments of octo/hello.
func startConversing(t *testing.T, withToken bool) *linking {
	t.Helper()
	b := &linking{gh: githubtest.New(t)}
	b.talk = startTalk(t, withGitHub(t), func(_ *bundle, p *Params) {
		p.Launcher = nil
		p.Settled = nil
	})
	b.repo = b.gh.Repo("octo/hello")
	b.repo.Grant("eve", "none")
	b.connect(t, b.gh, func(h *trigger.Hook) {
		h.Comments = new(true)
		if !withToken {
			h.Token = ""
		}
	})
	return b
}

func TestACommentOnGitHubAnswersAQuestion(t *testing.T) {
	t.Parallel()
	for _, withToken := range []bool{true, false} {
		t.Run(fmt.Sprint("token: ", withToken), func(t *testing.T) {
			t.Parallel()
			b := startConversing(t, withToken)
			b.post(t, "subscriptions", `{"name":"implement","bot":"coder","on":{"kinds":["card.created"]}}`)
			issue := b.repo.Open("mona", githubtest.IssueSpec{})
			run := b.launched(t)
			require.Eventually(t, func() bool { return b.rowOf(t, run).State == trigger.StateRunning }, servertest.Wait, servertest.Tick)
			b.report(t, run, `{"state":"needs_input","text":"Which branch?"}`)
			issue.Comment("ci[bot]", "built")
			issue.Comment("eve", "mine")
			issue.Comment("mona", "main\r\n")
			replies := b.report(t, run, `{"wait":20,"keep_question":true}`).Replies
			require.Len(t, replies, 1)
			require.Equal(t, "Which branch?", replies[0].Question)
			require.Equal(t, "main", strings.TrimSpace(replies[0].Text))
			require.Empty(t, b.rowOf(t, run).Question())
		})
	}
}

func TestAnActionIsWrittenBackWithoutAnEcho(t *testing.T) {
	t.Parallel()
	b := startConversing(t, true)
	b.post(t, "subscriptions", `{"name":"close","on":{"board":"issues","command":"close"},
		"do":{"move":"done","add_labels":["wontfix"],"remove_labels":["bug"],"comment":"/close again"}}`)
	issue := b.repo.Open("mona", githubtest.IssueSpec{Labels: []string{"bug"}})
	b.gh.Wait()
	before := len(b.Events(t))
	issue.Comment("mona", "/close")
	require.Eventually(t, func() bool { return len(issue.Comments()) == 2 }, servertest.Wait, servertest.Tick)
	require.True(t, issue.Closed())
	require.Equal(t, []string{"wontfix"}, issue.Labels())
	card := b.card(t, issue.URL())
	require.Equal(t, "done", card.ColumnID)
	require.Equal(t, []string{"wontfix"}, card.Labels)
	require.Equal(t, 2, card.CommentCount)
	require.Equal(t, []tracker.Kind{tracker.KindCommented, tracker.KindMoved}, b.Kinds(t)[before:])
}

func TestRealPayloadsWithCommentsAndLinks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.editHook(t, func(h *trigger.Hook) {
		h.Comments = new(true)
		h.LinkPullRequests = true
	})
	used := []string{"issue_comment", "pull_request", "pull_request_review", "check_run", "workflow_run"}
	for i, e := range examples(t, npm.GitHubCom) {
		if slices.Contains(used, e.event) {
			a := b.deliver(t, delivery{event: e.event, body: e.body})
			require.Less(t, a.Status, 300, "%d: %s %s: %s", i, e.event, e.action, a.Body)
		}
	}
	require.Contains(t, b.Kinds(t), tracker.KindCommented)
}

func TestAWorkflowRunOfALinkedPullRequest(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	issue := b.repo.Open("mona", githubtest.IssueSpec{})
	b.gh.Wait()
	b.gh.Hold()
	pull := b.repo.OpenPull("mona", saying("Closes #1"))
	opened := b.gh.Held()[0]
	require.Equal(t, http.StatusAccepted, opened.Send())
	repository := (&example{body: opened.Body}).fields(t)["repository"].(map[string]any)

	all := examples(t, npm.GitHubCom)
	body := all[slices.IndexFunc(all, func(e example) bool { return e.event == "workflow_run" && e.action == "completed" })].fields(t)
	body["repository"] = repository
	delete(body, "installation")
	run := body["workflow_run"].(map[string]any)
	run["conclusion"] = "failure"
	run["pull_requests"] = []any{map[string]any{"number": pull.Number, "base": map[string]any{"repo": repository}}}
	for range 2 {
		require.Equal(t, http.StatusAccepted, b.deliver(t, delivery{event: "workflow_run", body: marshal(t, body)}).Status)
	}
	notices := slices.DeleteFunc(b.Events(t), func(e trigger.Event) bool { return e.Kind != "github.workflow_run" })
	require.Len(t, notices, 1)
	require.Equal(t, b.card(t, issue.URL()).ID, notices[0].CardID)
	require.Equal(t, "failure", notices[0].Notice.Result)
	require.Equal(t, pull.URL(), notices[0].Notice.PullRequest)
}

func TestAReviewReachesTheInstanceThatKeepsTheLinkedCard(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	b.post(t, "bots", `{"name":"local","kind":"pull"}`)
	b.post(t, "subscriptions", `{"name":"revise","bot":"local","on":{"kinds":["`+string(tracker.KindReview)+`"]}}`)
	issue := b.repo.Open("mona", githubtest.IssueSpec{})
	cardID := b.card(t, issue.URL()).ID
	fetch := func(id, instance, more string) string {
		a := b.Send(t, b.admin, http.MethodPost, "/v1/tenants/acme/bots/local/fetch", "", fmt.Sprintf(`{"fetch":%q,"instance":%q%s}`, id, instance, more))
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		return a.Body
	}
	keeps := fmt.Sprintf(`,"keeps":[%q]`, cardID)
	fetch("fetch-001", "laptop", keeps)
	pull := b.repo.OpenPull("mona", saying("Closes #1"))
	b.gh.Wait()
	pull.Review("lisa", "changes_requested", "Add a test")
	b.gh.Wait()
	require.Len(t, b.matched(t), 1)
	require.NotContains(t, fetch("fetch-002", "desktop", ""), cardID)
	require.Contains(t, fetch("fetch-003", "laptop", keeps+`,"wait":20`), `"pull_request":"`+pull.URL()+`"`)
}
