package policies

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// onWarnedPull runs a test with a stale pull request on Gitea's stand-in.
func onWarnedPull(t *testing.T, test func(*testing.T, *stage, *taleItem)) {
	t.Helper()
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		s, _ := startTurnStage(t, gitea, afterEachStep)
		item := s.openItems([]tale{{onPull: true}})[0]
		time.Sleep(time.Minute)
		item.do(step{by: otherBot, does: warns})
		time.Sleep(time.Minute)
		test(t, s, item)
	})
}

// rowCounts counts the rows of each trigger.
func (s *stage) rowCounts() map[string]int {
	rows, err := s.Mem.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(s.t, err)
	counts := map[string]int{}
	for i := range rows {
		counts[tracker.NameOf(rows[i].SubscriptionID)]++
	}
	return counts
}

func TestW17_MinorActivityFiresOnceAndLaunchesNothing(t *testing.T) {
	t.Parallel()
	onWarnedPull(t, func(t *testing.T, s *stage, item *taleItem) {
		s.apply(activityFile + `
  - {name: chained, on: {board: team, cards: all, kinds: [card.unlabeled]}, outsiders: allow, bot: log}
  - {name: each, on: {board: team, cards: all, kinds: [card.activity]}, outsiders: allow, do: {add_labels: [bug]}}
  - {name: trusted, on: {board: team, cards: all, kinds: [card.activity]}, outsiders: ignore, do: {add_labels: [high]}}`)
		time.Sleep(time.Minute)
		require.Equal(t, 2, s.rowCounts()["paused"], "the pull request and the issue beside it")

		item.record(outsider, "review_request")
		time.Sleep(time.Minute)

		require.Equal(t, facts{"attention": true, "bug": true}, item.read())
		counts := s.rowCounts()
		for name, want := range map[string]int{"each": 1, "active": 0, "chained": 0, "paused": 2} {
			require.Equal(t, want, counts[name], name)
		}
	})
}

func TestW34_ARenamedBaseIsNoActivity(t *testing.T) {
	t.Parallel()
	onWarnedPull(t, func(t *testing.T, s *stage, item *taleItem) {
		item.pull.(*giteaPull).RenameBase(t, "trunk")
		s.startClosing()
		time.Sleep(time.Minute)

		events := s.Events(t)
		require.Equal(t, "trunk", events[len(events)-1].After.PullRequest.Base)
		require.True(t, item.read()[closed])
	})
}

// An upgrade is the same case: the card has the snapshot that followed the entry, and no event for the entry.
func TestW17_AnEntryThatWasReadBeforeFiresNothing(t *testing.T) {
	t.Parallel()
	onWarnedPull(t, func(t *testing.T, s *stage, item *taleItem) {
		item.record(otherBot, "pin")
		time.Sleep(time.Minute)
		s.apply(fmt.Sprintf(connection, strings.Replace(s.site.connection, "["+otherBot+"]", "[nobody]", 1)))
		s.startClosing()
		time.Sleep(time.Minute)
		require.Zero(t, s.rowCounts()["clear"])
		require.Equal(t, facts{"attention": true}, item.read(), "only the check before closing finds the answer")
	})
}

func TestW17_OwnWritesAreNoActivity(t *testing.T) {
	t.Parallel()
	onWarnedPull(t, func(t *testing.T, s *stage, item *taleItem) {
		s.apply(`triggers:
  - {name: add, on: {board: team, cards: all}, if: {labels_all: [stale]}, for: 5s, outsiders: allow, do: {add_labels: [bug]}}
  - {name: remove, on: {board: team, cards: all}, if: {labels_all: [bug]}, for: 1s, outsiders: allow, do: {remove_labels: [bug]}}`)
		time.Sleep(time.Minute)
		require.Equal(t, 1, s.rowCounts()["remove"])
		require.True(t, item.read()["stale"])
	})
}

func TestW17_RereadEntriesFireOnce(t *testing.T) {
	t.Parallel()
	onWarnedPull(t, func(t *testing.T, s *stage, item *taleItem) {
		s.apply(`triggers: [{name: each, on: {board: team, cards: all, kinds: [card.activity]}, do: {add_labels: [bug]}}]`)
		const entries = 10
		for range entries {
			item.record(mona, "add_time_manual")
			time.Sleep(21 * time.Second) // at each phase of the polls
		}
		require.Equal(t, entries, s.rowCounts()["each"])
	})
}

// whileStopped plays steps on a stale issue of GitHub while no replica runs, and returns the kinds of the resulting events.
func whileStopped(t *testing.T, steps ...func(*taleItem)) (kinds []tracker.Kind) {
	t.Helper()
	tier.Slow(t)
	npm.Require(t)
	synctest.Test(t, func(t *testing.T) {
		s, replica := startTurnStage(t, github, onceAtTheEnd)
		item := s.openItems([]tale{{}})[0]
		time.Sleep(time.Minute)
		item.do(step{by: otherBot, does: warns})
		time.Sleep(time.Minute)
		replica.Stop()
		earlier := len(s.Events(t))
		for _, play := range steps {
			time.Sleep(25 * time.Second)
			play(item)
		}
		time.Sleep(time.Minute) // a poll leaves very recent entries to the next one
		s.startVirtualReplica()
		time.Sleep(2 * time.Minute)
		for _, e := range s.Events(t)[earlier:] {
			kinds = append(kinds, e.Kind)
		}
	})
	return kinds
}

func TestW17_ACommentStandsForItsAuthorsMinorActivity(t *testing.T) {
	t.Parallel()
	require.Equal(t, []tracker.Kind{tracker.KindCommented, tracker.KindUnlabeled}, whileStopped(t,
		func(i *taleItem) { i.record(mona, "PinnedEvent") },
		func(i *taleItem) { i.do(step{by: mona, does: comments}) },
	))
}

func TestT12_ACommentSeesAnEarlierEditOfTheBody(t *testing.T) {
	t.Parallel()
	kinds := whileStopped(t,
		func(i *taleItem) { i.issue.(*gitHubIssue).Edit(outsider, "Item 0.", "With logs") },
		func(i *taleItem) { i.do(step{by: mona, does: comments}) },
		func(i *taleItem) { i.do(step{by: mona, does: "+urgent"}) },
	)
	kinds = slices.DeleteFunc(kinds, func(kind tracker.Kind) bool { return kind != tracker.KindEdited && kind != tracker.KindCommented })
	require.Equal(t, []tracker.Kind{tracker.KindEdited, tracker.KindCommented}, kinds)
}
