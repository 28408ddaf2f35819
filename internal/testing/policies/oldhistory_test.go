package policies

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func onBothForges(t *testing.T, test func(*testing.T, trackerKind)) {
	t.Helper()
	tier.Slow(t)
	npm.Require(t)
	for _, forge := range []trackerKind{gitea, github} {
		t.Run(string(forge), func(t *testing.T) {
			t.Parallel()
			test(t, forge)
		})
	}
}

// withWarnedItems runs a test with gapPolicy, and a stale issue and pull request that predate the connection.
func withWarnedItems(t *testing.T, how feed, test func(*testing.T, *gapRun)) {
	t.Helper()
	warned := story{{by: otherBot, does: warns}}
	onBothForges(t, func(t *testing.T, forge trackerKind) {
		g := gapScene{tracker: forge, feed: how, closing: byIdleTimer, tales: []tale{{false, warned}, {true, warned}}}
		inGapRun(t, g, func(t *testing.T, r *gapRun) {
			time.Sleep(time.Minute)
			r.install()
			time.Sleep(5 * time.Second)
			r.playSteps(0)
			time.Sleep(time.Minute)
			test(t, r)
		})
	})
}

func (r *gapRun) pin(item *taleItem) {
	item.record(mona, map[trackerKind]string{gitea: "pin", github: "PinnedEvent"}[r.tracker])
}

func TestW17_AnUpgradeFiresNoMinorActivity(t *testing.T) {
	t.Parallel()
	withWarnedItems(t, polls, func(t *testing.T, r *gapRun) {
		r.stopServer()
		state, err := trigger.HookStateOf(t.Context(), r.Mem, tenant, trigger.HookFollowID(r.hook().ID))
		require.NoError(t, err)
		state.Follow.ActivitySince = time.Time{} // as 0.8.0 stores it
		state.Revision++
		require.NoError(t, r.Mem.HookStates().Save(t.Context(), state))
		r.pin(r.items[0])
		time.Sleep(5 * time.Second)

		r.startServer()
		r.pin(r.items[1])
		time.Sleep(2 * time.Minute)

		assert.True(t, r.items[0].read()["stale"], "an entry before the upgrade")
		assert.False(t, r.items[1].read()["stale"], "an entry after the upgrade")
	})
}

func TestW17_AReplyAfterMinorActivityLaunchesOnlyForItself(t *testing.T) {
	t.Parallel()
	withWarnedItems(t, polls, func(t *testing.T, r *gapRun) {
		r.pin(r.items[0])
		time.Sleep(time.Minute)
		require.False(t, r.items[0].read()["stale"])
		require.Zero(t, r.rowCounts()["log"])

		r.items[0].do(step{by: outsider, does: comments})
		time.Sleep(time.Minute)

		require.Equal(t, 1, r.rowCounts()["log"])
	})
}

func TestW17_AnEditOfACommentFromBeforeTheImportIsActivity(t *testing.T) {
	t.Parallel()
	withWarnedItems(t, polls, func(t *testing.T, r *gapRun) {
		r.items[0].do(step{by: mona, does: editsComment})
		r.items[0].do(step{by: otherBot, does: "+low"}) // on Gitea, the edit alone updates no issue
		time.Sleep(time.Minute)
		require.False(t, r.items[0].read()["stale"])
	})
}

func TestW17_AClosingThatARestoreForgotIsNoActivity(t *testing.T) {
	t.Parallel()
	withWarnedItems(t, polls, func(t *testing.T, r *gapRun) {
		r.stopServer()
		backupAt := time.Now()
		for _, does := range []string{"+closed", "+low", locksItem} { // as a write with a person's token
			time.Sleep(5 * time.Second)
			r.items[0].do(step{by: mona, does: does})
		}
		time.Sleep(5 * time.Second)
		require.NoError(t, restored.Record(t.Context(), r.Mem, tenant, backupAt))
		time.Sleep(5 * time.Second)
		r.items[1].do(step{by: mona, does: "+closed"})

		r.startServer()
		time.Sleep(2 * time.Minute)

		assert.True(t, r.items[0].read()["stale"], "closed before the restore")
		assert.False(t, r.items[1].read()["stale"], "closed after the restore")
	})
}

func TestW34_NoLaterReportMakesActivityOfARenamedBase(t *testing.T) {
	t.Parallel()
	for _, how := range []feed{polls, webhooks} {
		withWarnedItems(t, how, func(t *testing.T, r *gapRun) {
			item := r.items[1]
			switch p := item.pull.(type) {
			case *giteaPull:
				p.RenameBase(t, "trunk")
			case *gitHubPull:
				p.RenameBase(mona, "trunk")
			}
			item.do(step{by: otherBot, does: "+low"})
			time.Sleep(time.Minute)

			require.Equal(t, "trunk", r.cardsByTitle()["Item 1."].PullRequest.Base)
			require.True(t, item.read()["stale"], how)
		})
	}
}

func TestW34_AChosenBaseIsActivityIfItsWebhookIsOvertaken(t *testing.T) {
	t.Parallel()
	withWarnedItems(t, webhooks, func(t *testing.T, r *gapRun) {
		item := r.items[1]
		r.courier.delay(10 * time.Second)
		item.do(step{by: outsider, does: retargets})
		time.Sleep(5 * time.Second)
		r.courier.delay(0)
		item.do(step{by: otherBot, does: "+low"})
		time.Sleep(20 * time.Second)

		require.False(t, item.read()["stale"])
	})
}

func TestW33_ChangesWithoutAConnectionAreOldHistory(t *testing.T) {
	t.Parallel()
	onBothForges(t, func(t *testing.T, forge trackerKind) {
		warning, label := step{by: otherBot, does: warns}, step{by: otherBot, does: "+low"}
		remark := step{by: otherBot, does: comments}
		playGap(t, gapScene{tracker: forge, feed: webhooks, closing: byIdleTimer, loss: connectionLost, begins: -time.Second, lasts: 30 * time.Second, tales: []tale{
			{false, story{warning, label}},
			{false, story{{by: mona, does: asksForWarning}, label}},
			{false, story{warning, label, remark, remark}},
			{false, story{warning, {by: mona, does: "+bug"}}},
			{true, story{warning, {by: outsider, does: pushesCode}}},
			{true, story{label, {by: mona, does: approves}, warning}},
		}})
	})
}

// Writes to GitHub are paced, so some are still waiting when the connection is deleted. The oracle of gaps must excuse
// exactly those.
func TestADeletedConnectionDropsItsWaitingWrites(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	const items = 8
	answered := tale{false, story{{by: otherBot, does: warns}, {by: outsider, does: comments}}}
	g := gapScene{
		tracker: github, feed: webhooks, closing: byIdleTimer, loss: connectionLost, lasts: 30 * time.Second,
		tales: slices.Repeat([]tale{answered}, items),
	}
	inGapRun(t, g, func(t *testing.T, r *gapRun) {
		r.install()
		time.Sleep(5 * time.Second)
		r.playSteps(0)
		time.Sleep(time.Minute)
		r.playSteps(1)
		time.Sleep(3500 * time.Millisecond)

		r.beginGap()
		time.Sleep(g.lasts)
		r.endGap()
		time.Sleep(time.Minute)

		stillWarned := 0
		for _, item := range r.items {
			warned := item.read()["stale"]
			assert.Equal(t, warned, r.wasClearedWithoutConnection(item), r.timelineOf(item))
			if warned {
				stillWarned++
			}
		}
		assert.Positive(t, stillWarned, "the dropped writes")
		assert.Less(t, stillWarned, items, "the writes before the deletion")
	})
}

func TestW33_ARenamedBaseBeforeTheImportIsNoPush(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	renamed := story{{by: otherBot, does: warns}, {by: mona, does: records + "AutomaticBaseChangeSucceededEvent"}}
	playGap(t, gapScene{tracker: github, feed: polls, closing: byIdleTimer, loss: notArrived, lasts: time.Minute, tales: []tale{{true, renamed}}})
}

func TestA3_AnAnswerClearsNoLaterWarning(t *testing.T) {
	t.Parallel()
	onBothForges(t, func(t *testing.T, forge trackerKind) {
		warning := step{by: otherBot, does: warns}
		playGap(t, gapScene{tracker: forge, feed: polls, closing: byIdleTimer, loss: rulePaused, begins: -time.Second, lasts: 2 * time.Minute, tales: []tale{
			{false, story{warning, {by: outsider, does: comments}, {by: otherBot, does: "-stale"}, warning}},
		}})
	})
}

func TestT12_ALinkingCardGetsCommentsBetweenReviews(t *testing.T) {
	t.Parallel()
	onBothForges(t, func(t *testing.T, forge trackerKind) {
		synctest.Test(t, func(t *testing.T) {
			s, replica := startTurnStage(t, forge, onceAtTheEnd)
			linking := s.site.open(mona, "An issue")
			time.Sleep(time.Minute)
			fix := openFix(s, linking)
			time.Sleep(time.Minute)
			replica.Stop()
			earlier := len(s.Events(t))
			comment := step{by: mona, does: comments}
			steps := story{comment, {by: mona, does: requestsChanges}, comment, {by: mona, does: approves}, comment}
			playTales([]tale{{true, steps}}, []*taleItem{fix}, stepPause)

			s.startVirtualReplica()
			time.Sleep(2 * time.Minute)

			var kinds []string
			for _, e := range s.Events(t)[earlier:] {
				if e.ByPerson() && e.After.Title == "An issue" {
					kinds = append(kinds, string(e.Kind))
				}
			}
			require.Equal(t, []string{"card.commented", "pull_request.changes_requested", "card.commented", "pull_request.approved", "card.commented"}, kinds)
		})
	})
}

// openFix opens a trusted account's pull request that closes an issue.
func openFix(s *stage, closes issue) *taleItem {
	body := fmt.Sprint("Fixes #", closes.number())
	if on, ok := closes.(*giteaIssue); ok {
		opened := on.Repo.OpenPull(s.t, writer, "A fix", body)
		return &taleItem{stage: s, issue: &giteaIssue{Issue: opened, t: s.t}, pull: &giteaPull{Pull: &giteatest.Pull{Issue: opened}, t: s.t}}
	}
	on := closes.(*gitHubIssue)
	opened := on.Repo.OpenPull(writer, githubtest.IssueSpec{Title: "A fix", Body: body})
	return &taleItem{stage: s, issue: &gitHubIssue{opened, on.gh}, pull: &gitHubPull{Issue: opened, gh: on.gh}}
}
