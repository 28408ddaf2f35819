package server

import (
	"context"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// newTalk returns a community whose hook reads comments and blockers, and whose trigger is for /fix.
func newTalk(t *testing.T, noToken bool) *community {
	t.Helper()
	accept := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil }
	c := newCommunity(t, communityParams{spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Command: "fix"}}, noToken: noToken, launch: accept})
	c.editHook(t, func(h *trigger.Hook) {
		h.Comments = new(true)
		h.Blockers = new(true)
	})
	return c
}

// heard returns the comments in the log, with the trust of authors who may be outsiders.
func (c *community) heard() (out []string) {
	for _, e := range c.Events(c.t) {
		if e.Kind == tracker.KindCommented {
			out = append(out, e.Comment.Text+" "+string(e.Actor.Kind)+" "+string(e.Account.Presumed))
		}
	}
	return out
}

func TestCommentWebhooksCountOnceInAnyOrder(t *testing.T) {
	t.Parallel()
	c := newTalk(t, true)
	c.gh.Hold()
	issue := c.repo.Open("mona", githubtest.IssueSpec{})
	issue.EditComment("mona", issue.Comment("mona", "/fix it"), "/fix that")
	issue.Comment("eve", "/fix mine")
	issue.Comment("ci[bot]", "built")
	held := c.gh.Held()
	slices.Reverse(held)
	for _, d := range slices.Concat(held, held) {
		require.Equal(t, http.StatusAccepted, d.Send())
	}
	require.Equal(t, []string{"built bot ", "/fix mine human outsider", "/fix it human trusted"}, c.heard())
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindCommented, tracker.KindCommented, tracker.KindCommented}, c.Kinds(t))
	require.EventuallyWithT(t, func(ct *assert.CollectT) {
		rows, err := c.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Limit: 10})
		require.NoError(ct, err)
		outcomes := make(map[string]trigger.Outcome)
		for _, row := range rows {
			outcomes[row.Event.Actor.ID] = row.Outcome
		}
		require.Equal(ct, map[string]trigger.Outcome{"mona": trigger.OutcomeLaunched, "eve": trigger.OutcomeOutsiderIgnored}, outcomes)
	}, servertest.Wait, servertest.Tick)

	c.editHook(t, func(h *trigger.Hook) { h.Comments = new(false) })
	issue.Comment("mona", "/fix more")
	require.Equal(t, http.StatusAccepted, c.gh.Held()[0].Send())
	require.Len(t, c.heard(), 3)
}

func TestACommentsAuthorIsLookedUpAfterTheWebhook(t *testing.T) {
	t.Parallel()
	c := newTalk(t, false)
	c.repo.Associate("lisa", "NONE") // a private member
	c.repo.Grant("reader", "read")
	c.repo.Associate("reader", "COLLABORATOR")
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
	issue.Comment("lisa", "one")
	issue.Comment("reader", "two")
	held := c.gh.Held()
	for _, d := range held {
		require.Equal(t, http.StatusAccepted, d.Send())
	}
	require.Eventually(t, func() bool { return c.gh.Count(permissionLookUp) > 0 }, servertest.Wait, servertest.Tick)
	require.Empty(t, c.heard())
	down.Store(false)
	held[0].Send() // a repeated delivery ends the wait for the retry
	require.Eventually(t, func() bool { return len(c.heard()) >= 2 }, servertest.Wait, servertest.Tick)
	require.Equal(t, []string{"one human trusted", "two human outsider"}, c.heard())
}

func TestDependencyWebhooksInAnyOrder(t *testing.T) {
	t.Parallel()
	c := newTalk(t, true)
	first, second := c.open("mona"), c.open("mona")
	ids := []string{c.Events(t)[0].CardID, c.Events(t)[1].CardID}
	c.gh.Hold()
	issue := c.repo.Open("mona", githubtest.IssueSpec{})
	issue.BlockBy("mona", first)
	issue.BlockBy("mona", second)
	c.seconds.Add(1)
	issue.Unblock("mona", first)
	held := c.gh.Held()
	slices.Reverse(held)
	for _, d := range slices.Concat(held, held) {
		require.Equal(t, http.StatusAccepted, d.Send())
	}
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindBlockersChanged}, c.Kinds(t)[2:])
	card, err := tracker.CardGet(t.Context(), c.Mem, "acme", c.Events(t)[2].CardID)
	require.NoError(t, err)
	require.Equal(t, []tracker.Blocker{{CardID: ids[1], Tracker: true}}, card.BlockedBy)
}

func TestACommentOnALinkedPullRequest(t *testing.T) {
	t.Parallel()
	c := newTalk(t, true)
	c.editHook(t, func(h *trigger.Hook) {
		h.PullRequests = false
		h.LinkPullRequests = true
	})
	c.open("mona")
	pull := c.repo.OpenPull("mona", githubtest.IssueSpec{Body: "Closes #1"})
	pull.Comment("ci[bot]", "built")
	pull.Comment("mona", "/fix the test")
	c.tick()
	require.Equal(t, []string{"/fix the test human trusted"}, c.heard())
	require.Equal(t, "octo/hello#1", c.await(func(*trigger.Effect) bool { return true }).Event.Card)
}

func TestConnectSubscribesToCommentsAndDependencies(t *testing.T) {
	t.Parallel()
	for name, hasDependencies := range map[string]bool{"a current server": true, "a server without dependencies": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			gh := githubtest.New(t)
			repo := gh.Repo("octo/hello")
			if !hasDependencies {
				gh.WithoutDependencies()
			}
			b := start(t, withGitHub(t))
			b.server.api.Connections.PublicURL = b.URL
			b.Hidden = append(b.Hidden, githubtest.Token)
			body := `{"board":"talk","follow":["` + gh.URL + `/octo/hello"],"token":"` + githubtest.Token + `"}`
			hook := as[api.Connected](t, 200, b.send(t, b.token(t, ""), "POST", "/v1/tenants/acme/github", "", body)).Hook
			require.True(t, hook.SyncsComments())
			require.True(t, hook.SyncsBlockers())
			gh.Hold()
			issue := repo.Open("mona", githubtest.IssueSpec{})
			issue.Comment("mona", "hello")
			issue.BlockBy("mona", repo.Open("mona", githubtest.IssueSpec{}))
			var events []string
			for _, d := range gh.Held() {
				events = append(events, d.Event)
			}
			require.Contains(t, events, "issue_comment")
			require.Equal(t, hasDependencies, slices.Contains(events, "issue_dependencies"))
		})
	}
}
