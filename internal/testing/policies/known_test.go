package policies

import (
	"slices"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const (
	atOnce = 100 * time.Millisecond
	later  = 45 * time.Second
	// whenWarned and whenClosed are after the stale template has done so.
	whenWarned = warnAfter + 40*time.Second
	whenClosed = warnAfter + 2*closeAfter
)

// knownStories are generated stories that have ended wrong, in their shortest form.
var knownStories = map[*policy][]story{
	waitingForAuthor: {
		// The comment counted as later than the close, and reopened the issue.
		{{by: writer, does: opens}, {after: later, by: writer, does: comments}, {after: atOnce, by: mona, does: "+closed, comment"}},
		{{by: outsider, does: opens}, {after: later, by: outsider, does: "comment, +closed", mishap: reversed}},
		// The edit restarted the timer.
		{{by: writer, does: opens}, {after: atOnce, by: mona, does: asks}, {after: 2 * later, by: mona, does: editsRule}},
	},
	families: {
		// An issue with a type was asked for one.
		{
			{by: outsider, does: opens},
			{after: 28900 * time.Millisecond, by: mona, does: "+bug, +@writer"},
			{after: 2200 * time.Millisecond, by: writer, does: "+feature, -bug", late: latest},
		},
		{{by: writer, does: "open, +bug"}, {after: atOnce, by: writer, does: "comment, +closed"}},
		{{by: writer, does: "open, +bug"}, {after: later, by: mona, does: "-bug, +feature", mishap: split}},
	},
	templates: {
		// The question withdrew the warning that followed it.
		{{by: outsider, does: opens}, {after: later, by: mona, does: "ask, +stale", mishap: reversed}},
		// A reopened issue never became stale.
		{{by: outsider, does: opens}, {after: whenClosed, by: outsider, does: "comment, -closed"}},
		// Issues that people had taken up were closed.
		{{by: writer, does: opens}, {after: whenWarned, by: mona, does: "+urgent"}},
		{{by: writer, does: opens}, {after: atOnce, by: writer, does: "+pull"}},
		// The pull request's webhook came first, and linked nothing.
		{{by: outsider, does: opens, late: latest}, {after: time.Second, by: writer, does: "+pull"}},
		// The card stayed dropped, although the write-back had yielded to the reopening.
		{{by: writer, does: opens}, {after: warnAfter + closeAfter - 2*time.Second, by: mona, does: "+closed, -closed", late: latest, mishap: reversed}},
		// A close did not deploy if another change's webhook revealed it.
		{{by: writer, does: opens}, {after: later, by: mona, does: "+closed", late: latest}, {after: time.Second, by: mona, does: "+confirmed"}},
	},
}

// knownFeeds are the settings in which knownStories fail without their fixes. The others are further variants.
var knownFeeds = map[trackerKind][]feed{github: {webhooks}, gitea: {polls}}

func TestKnownStories(t *testing.T) { //nolint:tparallel // in virtual time, a scene never waits
	tier.Slow(t)
	t.Parallel()
	for _, p := range policies {
		for _, s := range slices.CompactFunc(settings(), func(a, b scene) bool { return a.tracker == b.tracker && a.feed == b.feed }) {
			s.policy = p
			s.stories = knownStories[p]
			t.Run(s.name(), func(t *testing.T) {
				if !slices.Contains(knownFeeds[s.tracker], s.feed) {
					tier.Soak(t)
				}
				expectNoFaults(t, s)
			})
		}
	}
}

func expectNoFaults(t *testing.T, s scene) {
	t.Helper()
	_, faults := playVirtual(t, s)
	for _, f := range faults {
		t.Error(f)
	}
}

// staggered returns copies of a story whose second steps are spread over an interval, so that a poll meets each phase.
func staggered(interval, apart time.Duration, steps story) (copies []story) {
	for delay := time.Duration(0); delay <= interval; delay += apart {
		s := slices.Clone(steps)
		s[1].after += delay
		copies = append(copies, s)
	}
	return copies
}

func TestA4_APollFallsBetweenThePiecesOfAnEdit(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	swap := story{{by: writer, does: "open, +bug"}, {after: later, by: mona, does: "-bug, +feature"}}
	expectNoFaults(t, scene{policy: families, tracker: gitea, feed: polls, stories: staggered(poll.UnmeteredDefault, 150*time.Millisecond, swap)})
}

func TestT12_OnlyTheHistoryHasTheStateOfAComment(t *testing.T) {
	t.Parallel()
	npm.Require(t)
	brieflyClosed := story{
		{by: outsider, does: opens},
		{after: later, by: mona, does: "+closed"},
		{after: 2 * time.Second, by: outsider, does: comments},
		{after: 4 * time.Second, by: mona, does: "-closed"},
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: polls, stories: staggered(poll.FastDefault, 2*time.Second, brieflyClosed)})
}

func TestT12_AnotherWebhookRevealsTheCloseAfterAComment(t *testing.T) {
	t.Parallel()
	npm.Require(t)
	solved := story{{by: writer, does: opens}, {after: later, by: writer, does: "comment, +closed", late: latest}, {after: atOnce, by: mona, does: "+confirmed"}}
	// In some copies, all three requests have the same second.
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: github, feed: webhooks, stories: staggered(time.Second, 400*time.Millisecond, solved)})
}

// The author's comment makes triggerd reopen the issue, and the author closes and reopens it in the same two seconds.
func TestChangesInTheSecondOfAnOwnWrite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	closedByTimer := story{{by: writer, does: opens}, {after: atOnce, by: mona, does: asks}, {after: whenClosed, by: writer, does: "comment, +closed"}}
	reopened := append(slices.Clone(closedByTimer), step{after: atOnce, by: writer, does: "comment, -closed", late: latest})
	stories := slices.Concat(staggered(time.Second, 300*time.Millisecond, closedByTimer), staggered(time.Second, 300*time.Millisecond, reopened))
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: gitea, feed: webhooks, stories: stories})
}

// A timer unassigns one person, and later their successor. An issue on Linear can get only one of them back.
func TestA5_RestoresOnlyTheLatestOfSingleAssignees(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	handOver := func(first, second string) story {
		return story{
			{by: outsider, does: opens},
			{after: later, by: mona, does: "+waiting, +@" + first},
			{after: whenClosed, by: mona, does: "-closed, +@" + second},
		}
	}
	expectNoFaults(t, scene{policy: waitingForAuthor, tracker: linear, feed: polls, stories: []story{handOver(mona, writer), handOver(writer, mona)}})
}
