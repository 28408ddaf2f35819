package follow

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// talking makes a hook read the comments and blockers of octo's repositories.
func talking(h *trigger.HookSpec) {
	h.Repositories = []string{"octo/*"}
	h.Comments = new(true)
	h.Blockers = new(true)
}

func (w *world) cardOf(issue *githubtest.Issue) *tracker.Card {
	w.t.Helper()
	d := githubsync.IssueDelivery{Issue: &githubsync.Issue{Number: int64(issue.Number)}, Repository: &githubsync.Repository{ID: issue.Repo.ID, HTMLURL: w.URL}}
	card, err := tracker.CardGet(w.t.Context(), w.store, tenant, d.CardID(tenant))
	require.NoError(w.t, err)
	return card
}

// commentsOf returns the comments on an issue's card, as "mona: text".
func (w *world) commentsOf(issue *githubtest.Issue) (out []string) {
	w.t.Helper()
	card := w.cardOf(issue)
	stored, err := w.store.CardComments(w.t.Context(), tenant, card.ID)
	require.NoError(w.t, err)
	for _, c := range card.Comments(stored) {
		out = append(out, c.Actor.ID+": "+c.Body)
	}
	return out
}

func TestPollingFindsEachCommentOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	issue := repo.Open("mona", githubtest.IssueSpec{})
	old := issue.Comment("mona", "/fix long ago")
	w.pass(10 * time.Second)
	w.connect(talking)
	r := w.poller()
	r.run(20 * time.Second)
	var last int64
	require.Equal(t, []string{"card.imported by import"}, w.changes(&last))
	require.Equal(t, []string{"mona: /fix long ago"}, w.commentsOf(issue))

	issue.Comment("lisa", "/fix now")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.commented by lisa"}, w.changes(&last), "as fast as a label")

	issue.EditComment("mona", old, "/fix again")
	issue.EditComment("mona", issue.Comment("mona", "hello"), "/fix edited")
	w.pass(time.Second)
	issue.Comment(githubtest.Me, "**coder** is working on this.\n\n<!-- triggerd 0123456789abcdef01234567 -->")
	issue.Comment(githubtest.Me, "by the token's owner")
	w.pass(time.Second)
	fresh := repo.Open("mona", githubtest.IssueSpec{})
	fresh.Comment("ci[bot]", "built")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.activity by mona", "card.commented by " + githubtest.Me, "card.created by mona", "card.commented by ci[bot]"}, w.changes(&last))
	require.Equal(t, []string{"mona: /fix again", "lisa: /fix now", "mona: /fix edited", githubtest.Me + ": by the token's owner"}, w.commentsOf(issue))
	r.run(time.Minute)
	require.Empty(t, w.changes(&last))
	require.Empty(t, w.follow().Problem)
}

func TestT12_ACommentFollowsTheFormOfItsIssue(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	w.connect(talking)
	r := w.poller()
	r.run(20 * time.Second)

	issue := repo.Open("mona", githubtest.IssueSpec{Labels: []string{"bug"}, Assignees: []string{"lisa"}})
	issue.Comment("mona", "/fix")
	issue.Label("lisa", "later")
	r.run(20 * time.Second)

	_, last := w.events(0)
	events, err := w.store.EventList(t.Context(), tenant, last-1, last)
	require.NoError(t, err)
	commented := events[0]
	require.Equal(t, tracker.KindCommented, commented.Kind)
	require.NotNil(t, commented.Earlier)
	require.Equal(t, []string{"bug"}, commented.Earlier.Labels)
	require.Equal(t, []string{"lisa"}, commented.Earlier.Assignees)
}

func TestCommentsCountFromWhenTheHookReadsThem(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issue := w.Repo("octo/hello").Open("mona", githubtest.IssueSpec{})
	w.pass(time.Hour)
	w.connect(repositories("octo/*"))
	r := w.poller()
	r.run(time.Second)
	_, last := w.events(0)
	issue.Comment("mona", "before")
	r.run(20 * time.Second)
	require.Empty(t, w.commentsOf(issue))

	w.connect(talking)
	issue.Comment("mona", "after")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.commented by mona"}, w.changes(&last))
	require.Equal(t, []string{"mona: before", "mona: after"}, w.commentsOf(issue))

	for i := range tracker.CommentsMax + 10 { // several pages, and more than a card holds
		w.pass(time.Second)
		issue.Comment("mona", fmt.Sprint("/fix ", i))
	}
	r.run(time.Minute)
	require.Len(t, w.changes(&last), tracker.CommentsMax+10)
	require.Equal(t, "mona: /fix 10", w.commentsOf(issue)[0], "the oldest have made room")
}

func TestNoCommentIsLostOrRepeatedByACrash(t *testing.T) {
	t.Parallel()
	for steps, done := int64(1), false; !done; steps++ {
		w := newWorld(t, newMem())
		repo := w.Repo("octo/hello")
		w.connect(talking)
		w.replica("r0", forever).rounds()
		w.pass(time.Second)
		issue := repo.Open("mona", githubtest.IssueSpec{})
		issue.Comment("mona", "one")
		issue.Comment("lisa", "two")
		w.pass(10 * time.Minute)
		dying := w.replica("r1", steps)
		_ = dying.scheduler.Round(dying.ctx)
		done = dying.left.Load() > 0
		w.pass(10 * time.Minute)
		w.replica("r2", forever).rounds()
		events, _ := w.events(0)
		require.Equal(t, []string{"card.created by mona", "card.commented by mona", "card.commented by lisa"}, events, "killed after %d steps", steps)
	}
}

// The sweeper relays the first event of a card that a crash has left, and the event's launch has to wait.
func TestACrashLeavesNoNewCardWithoutItsBlockers(t *testing.T) {
	t.Parallel()
	for steps, done := int64(1), false; !done; steps++ {
		w := newWorld(t, newMem())
		repo := w.Repo("octo/hello")
		blocker := repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })[0]
		w.connect(talking)
		w.replica("r0", forever).rounds()
		w.pass(time.Second)
		issue := repo.Open("mona", githubtest.IssueSpec{})
		issue.BlockBy("mona", blocker)
		w.pass(10 * time.Minute)

		dying := w.replica("r1", steps)
		_ = dying.scheduler.Round(dying.ctx)
		done = dying.left.Load() > 0

		page, err := w.store.CardList(t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: w.cardOf(blocker).BoardID, Limit: 10})
		require.NoError(t, err)
		if created := len(page.Cards) == 2; created || done {
			require.Equal(t, []string{w.cardOf(blocker).ID}, w.cardOf(issue).BlockerIDs(), "killed after %d steps", steps)
		}
	}
}

func TestPollingFindsBlockers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issues := w.Repo("octo/hello").Fill(3, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
	issue, first, second := issues[0], issues[1], issues[2]
	issue.BlockBy("mona", first)
	w.connect(talking)
	r := w.poller()
	r.rounds()
	require.Equal(t, []string{w.cardOf(first).ID}, w.cardOf(issue).BlockerIDs(), "imported")

	_, err := r.Board.Edit(t.Context(), tenant, w.cardOf(issue).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		_, err := tracker.Edit{BlockedBy: &[]string{"local"}}.Apply(card)
		return card, nil, err
	})
	require.NoError(t, err)
	issue.Unblock("mona", first)
	issue.BlockBy("mona", second)
	r.run(poll.FastDefault)
	require.Equal(t, []string{"local", w.cardOf(second).ID}, w.cardOf(issue).BlockerIDs(), "although the issue was not updated")

	_, last := w.events(0)
	first.BlockBy("mona", second)
	first.Label("mona", "agent")
	r.run(20 * time.Second)
	require.Equal(t, []string{"card.blockers_changed by import", "card.labeled by mona +agent"}, w.changes(&last))
}

func TestAServerWithoutDependencies(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.WithoutDependencies()
	issue := w.Repo("octo/hello").Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })[0]
	w.connect(talking)
	r := w.poller()
	r.run(time.Second)
	issue.Comment("mona", "hello")
	r.run(20 * time.Second)
	require.Equal(t, []string{"mona: hello"}, w.commentsOf(issue))
	require.Empty(t, w.follow().Problem)
}

func TestPollingCommentsAndBlockersIsCheap(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	issues := w.Repo("octo/hello").Fill(150, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })
	w.connect(talking)
	r := w.poller()
	r.run(30 * time.Second)
	before := w.Points()
	issues[149].BlockBy("mona", issues[0])
	r.run(5 * time.Minute)
	hourly := 12 * (w.Points() - before)
	t.Logf("idle polling with comments and blockers costs %d points an hour", hourly)
	require.LessOrEqual(t, hourly, 600, "of GitHub's 5,000")
	require.Len(t, w.cardOf(issues[149]).BlockedBy, 1, "on the second page")
}

func TestPollingFindsCommentsOnALinkedPullRequest(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	issue := repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{} })[0]
	w.connect(func(h *trigger.HookSpec) {
		talking(h)
		h.LinkPullRequests = true
	})
	r := w.poller()
	r.run(time.Second)
	pull := repo.OpenPull("mona", githubtest.IssueSpec{Body: "Closes #1"})
	pull.Comment("ci[bot]", "built")
	pull.Comment("lisa", "/fix the test")
	r.run(time.Minute)
	require.Equal(t, []string{"lisa: /fix the test"}, w.commentsOf(issue))
	events, _ := w.events(0)
	require.Contains(t, events, "card.commented by lisa")
}
