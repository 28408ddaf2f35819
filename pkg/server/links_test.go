package server

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// linking is a replica whose hook links the pull requests of octo/hello and octo/lib, and whose trigger
// `finish` moves a card to done when its pull request is merged.
type linking struct {
	*talk
	gh   *githubtest.GitHub
	repo *githubtest.Repo
}

func startLinking(t *testing.T) *linking {
	t.Helper()
	b := &linking{talk: startTalk(t), gh: githubtest.New(t)}
	b.repo = b.gh.Repo("octo/hello")
	b.repo.Grant("eve", "read")
	b.editHook(t, func(h *trigger.Hook) {
		h.Server = b.gh.URL
		h.Repositories = []string{"octo/hello", "octo/lib"}
		h.LinkPullRequests = true
	})
	b.gh.Hook("octo", b.URL+"/v1/tenants/acme/hooks/"+servertest.HookID, servertest.HookSecret)
	b.post(t, "subscriptions", `{"name":"finish","on":{"board":"issues","kinds":["pull_request.merged"]},"do":{"move":"done","comment":"Merged ${event.notice.url}"}}`)
	return b
}

// card returns a card by its name, once the webhooks have arrived.
func (b *linking) card(t *testing.T, name string) *tracker.Card {
	t.Helper()
	b.gh.Wait()
	ids, err := tracker.CardIDs(t.Context(), b.Mem, "acme", "card", []string{name})
	require.NoError(t, err)
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", ids[0])
	require.NoError(t, err)
	return card
}

func (b *linking) states(t *testing.T, name string) (states []tracker.PullState) {
	t.Helper()
	for _, l := range b.card(t, name).Links {
		states = append(states, l.State)
	}
	return states
}

func (b *linking) merges(t *testing.T) []trigger.Event {
	t.Helper()
	b.gh.Wait()
	return slices.DeleteFunc(b.Events(t), func(e trigger.Event) bool { return e.Kind != tracker.KindMerged })
}

// finished waits until `finish` has acted on the card, which must be the only one with a merge.
func (b *linking) finished(t *testing.T, name string) {
	t.Helper()
	require.Eventually(t, func() bool { return b.card(t, name).CommentCount == 1 }, servertest.Wait, servertest.Tick)
	require.Equal(t, "done", b.card(t, name).ColumnID)
	require.Len(t, b.merges(t), 1)
}

func saying(body string) githubtest.IssueSpec {
	return githubtest.IssueSpec{Title: "A fix", Body: body}
}

func TestLinkFollowsThePullRequest(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	issue := b.repo.Open("mona", githubtest.IssueSpec{})
	b.gh.Wait()
	pull := b.gh.Repo("octo/lib").OpenPull("mona", saying("See octo/hello#1"))
	require.Empty(t, b.states(t, issue.URL()))
	closes := func() { pull.Edit("mona", "A fix", "Fixes octo/hello#1") }
	for _, step := range []struct {
		do   func()
		want []tracker.PullState
	}{
		{closes, []tracker.PullState{tracker.PullOpen}},
		{func() { pull.Edit("mona", "A fix", "Part of octo/hello#1") }, nil},
		{closes, []tracker.PullState{tracker.PullOpen}},
		{func() { pull.Retarget("mona", "release") }, nil},
		{func() { pull.Retarget("mona", "main") }, []tracker.PullState{tracker.PullOpen}},
		{func() { pull.Close("mona") }, []tracker.PullState{tracker.PullClosed}},
		{func() { pull.Reopen("mona") }, []tracker.PullState{tracker.PullOpen}},
	} {
		step.do()
		require.Equal(t, step.want, b.states(t, issue.URL()))
	}
	require.Empty(t, b.matched(t))

	pull.Merge("github-merge-queue[bot]")
	b.finished(t, issue.URL())
	require.Equal(t, []string{pull.URL()}, b.card(t, issue.URL()).LinkValues())
	cards, err := b.Mem.CardCount(t.Context(), "acme", b.card(t, issue.URL()).BoardID, "")
	require.NoError(t, err)
	require.Equal(t, 1, cards, "the pull request has no card")

	other := b.repo.Open("mona", githubtest.IssueSpec{})
	b.gh.Wait()
	pull.Edit("eve", "A fix", "Fixes octo/hello#2")
	require.Empty(t, b.states(t, other.URL()), "an edit after the merge")
	require.Equal(t, []tracker.PullState{tracker.PullMerged}, b.states(t, issue.URL()))
}

func TestMergeFiresOnceInAnyOrder(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 0, 2}, {1}} { // opened, merged, the issue closed
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			t.Parallel()
			b := startLinking(t)
			issue := b.repo.Open("mona", githubtest.IssueSpec{})
			b.gh.Wait()
			b.gh.Hold()
			b.repo.OpenPull("eve", saying("Closes #1")).Merge("mona", issue)
			held := b.gh.Held()
			for _, i := range slices.Concat(order, order) {
				require.Equal(t, http.StatusAccepted, held[i].Send())
			}
			b.finished(t, issue.URL()) // although the author is an outsider
			require.Equal(t, "mona", b.merges(t)[0].Actor.ID)
			require.Equal(t, []tracker.PullState{tracker.PullMerged}, b.states(t, issue.URL()))
		})
	}
}

func TestRunLinksItsPullRequest(t *testing.T) {
	t.Parallel()
	for _, mergedFirst := range []bool{false, true} {
		t.Run(fmt.Sprint("merged first: ", mergedFirst), func(t *testing.T) {
			t.Parallel()
			b := startLinking(t)
			run := b.begin(t)
			pull := b.repo.OpenPull("mona", saying(""))
			if mergedFirst {
				pull.Merge("mona")
			}
			b.gh.Wait()
			b.report(t, run, fmt.Sprintf(`{"url":%q}`, pull.URL()+"/files"))
			b.report(t, run, fmt.Sprintf(`{"state":"succeeded","url":%q}`, pull.URL()))
			pull.Merge("mona")
			b.finished(t, "issues-1")
			require.Equal(t, []string{pull.URL()}, b.card(t, "issues-1").LinkValues())
		})
	}
}

func TestRunLinksOnlyWhatAHookFollows(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	b.gh.Clock(func() time.Time { return time.Now().Add(-time.Hour) })
	old := b.repo.OpenPull("mona", saying(""))
	old.Merge("mona")
	b.gh.Clock(time.Now)
	run := b.begin(t)
	foreign := b.gh.Repo("octo/other").OpenPull("mona", saying(""))
	for _, url := range []string{foreign.URL(), "https://elsewhere.example/octo/hello/pull/1", b.gh.URL + "/octo/hello/issues/1"} {
		b.report(t, run, fmt.Sprintf(`{"url":%q}`, url))
	}
	require.Empty(t, b.states(t, "issues-1"))

	b.report(t, run, fmt.Sprintf(`{"url":%q}`, old.URL()))
	require.Equal(t, []tracker.PullState{tracker.PullMerged}, b.states(t, "issues-1"))
	require.Empty(t, b.merges(t), "it was merged long before the run")

	_, err := b.server.engine.Board.Edit(t.Context(), "acme", run.Card.ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := tracker.Edit{Links: &[]string{foreign.URL()}}.Apply(card)
		return card, event, err
	})
	require.NoError(t, err)
	foreign.Review("lisa", "approved", "")
	foreign.Merge("mona")
	require.Empty(t, b.merges(t), "the hook does not follow its repository")
	require.NotContains(t, b.Kinds(t), tracker.KindReview)
}

func TestWithoutLinkingNothingIsWritten(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	b.editHook(t, func(h *trigger.Hook) { h.LinkPullRequests = false })
	run := b.begin(t)
	b.repo.Open("mona", githubtest.IssueSpec{})
	pull := b.repo.OpenPull("mona", saying("Closes #1"))
	b.report(t, run, fmt.Sprintf(`{"url":%q}`, pull.URL()))
	pull.Review("lisa", "approved", "")
	pull.Merge("mona")
	b.gh.Wait()
	require.Equal(t, []tracker.Kind{tracker.KindCreated, tracker.KindCreated}, b.Kinds(t))
	receipts, err := b.Mem.Receipts().List(t.Context(), "acme")
	require.NoError(t, err)
	require.False(t, slices.ContainsFunc(receipts, func(r trigger.Receipt) bool { return r.Pull != nil }))
}

func TestOutsidersLinkedPullRequestIsHeld(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		author, reviewer string // no reviewer: a check ends
		reported, held   bool
	}{
		"a member's check":                    {"mona", "", false, false},
		"an outsider's check":                 {"eve", "", false, true},
		"a review of an outsider's":           {"eve", "mona", false, true},
		"a check of a run's":                  {"eve", "", true, false},
		"a review of a run's":                 {"eve", "mona", true, false},
		"an outsider's review of a run's":     {"mona", "eve", true, true},
		"a member's review of a member's one": {"mona", "lisa", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startLinking(t)
			b.post(t, "subscriptions", `{"name":"implement","bot":"coder","on":{"kinds":["card.created"]}}`)
			b.post(t, "subscriptions", `{"name":"rework","bot":"coder","on":{"kinds":["github.review","github.check_run"]}}`)
			b.repo.Open("mona", githubtest.IssueSpec{})
			run := b.launched(t)
			pull := b.repo.OpenPull(c.author, saying("Closes #1"))
			b.gh.Wait()
			if c.reported {
				b.report(t, run, fmt.Sprintf(`{"state":"succeeded","url":%q}`, pull.URL()))
			}
			if c.reviewer == "" {
				pull.Check(b.gh.App("ci", "", ""), "lint", "failure")
			} else {
				pull.Review(c.reviewer, "changes_requested", "")
			}
			if !c.held {
				rework := b.launched(t)
				require.Equal(t, run.Card.ID, rework.Card.ID)
				require.Equal(t, pull.URL(), rework.Event.Notice.PullRequest)
				return
			}
			require.Eventually(t, func() bool {
				return slices.ContainsFunc(b.matched(t), func(row trigger.Effect) bool { return row.Reason == trigger.ReasonOutsider })
			}, servertest.Wait, servertest.Tick)
		})
	}
}

func TestLinksThatPeopleAndActionsSet(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	b.post(t, "subscriptions", `{"name":"notes","on":{"board":"issues","kinds":["pull_request.merged"]},
		"do":{"create":{"title":"Announce ${event.notice.name}","links":["${event.notice.url}","${run.url}"]}}}`)
	pull := b.repo.OpenPull("mona", saying(""))
	b.gh.Wait()
	b.post(t, "cards", `{"board":"issues","column":"todo","title":"Local","links":["slack:C1/2"]}`)
	patch := func(links string) servertest.Answer {
		return b.Send(t, b.admin, http.MethodPatch, "/v1/tenants/acme/cards/issues-1", "", `{"links":`+links+`}`)
	}
	bad := patch(`["fine",""]`)
	require.Equal(t, http.StatusUnprocessableEntity, bad.Status)
	require.Contains(t, bad.Body, "body.links[1]")
	require.Equal(t, []string{"slack:C1/2"}, b.card(t, "issues-1").LinkValues())
	require.Contains(t, patch(fmt.Sprintf("[%q]", pull.URL())).Body, fmt.Sprintf(`"links":[%q],"pull_request_states":{%[1]q:"open"}`, pull.URL()))

	b.gh.Hold()
	pull.Merge("mona")
	merge := b.gh.Held()[0]
	merge.Send()
	require.Eventually(t, func() bool { return len(slices.DeleteFunc(b.Kinds(t), isNotCreation)) == 2 }, servertest.Wait, servertest.Tick)
	require.Equal(t, "Announce A fix", b.card(t, "issues-2").Title)
	require.Equal(t, []tracker.PullState{tracker.PullMerged}, b.states(t, "issues-2"))
	merge.Send()
	b.finished(t, "issues-1") // the new card has no merge, which would create another
}

func isNotCreation(k tracker.Kind) bool { return k != tracker.KindCreated }

func TestLateWebhookDoesNotLink(t *testing.T) {
	t.Parallel()
	b := startLinking(t)
	issue := b.repo.Open("mona", githubtest.IssueSpec{})
	b.gh.Wait()
	b.gh.Hold()
	pull := b.repo.OpenPull("mona", saying("Closes #1"))
	b.gh.Clock(func() time.Time { return time.Now().Add(time.Second) })
	pull.Edit("mona", "A fix", "Part of #1")
	for _, delivery := range slices.Backward(b.gh.Held()) {
		delivery.Send()
	}
	require.Empty(t, b.states(t, issue.URL()))
}
