package policies

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// However it is read: the same steps end in the same labels, assignees and state, whether triggerd polls after each
// step, polls once at the end, or gets webhooks. The stories leave out these exceptions:
//
//   - GitHub's history has no time for a push, so a push there is a story's last step.
//   - A request that changes nothing has no entry. So nobody removes a label that a rule adds, or adds one twice.
//   - A change that was undone before the poll is only activity. So nobody removes the label that fires a rule.
//   - A history has only a comment's last text, and no dismissed verdict. So people edit only a comment that was read.
//   - Steps within two seconds are one edit, and Linear's history lacks an issue's first three minutes.
//   - Conditions see an action's changes from when it is applied. So an answer that is read before a rule's warning
//     clears it only when the closing is due, and the timer begins after the stories.

// turnPolicy has rules that oppose each other, so the order of their events decides, and within one event their
// ranks. The rules pin and clear require labels that other rules set.
var turnPolicy = &policy{name: "whose turn", files: []string{`
triggers:
  - &author
    name: changes-requested
    on: {board: team, cards: all, kinds: [pull_request.changes_requested]}
    outsiders: allow
    do: {add_labels: [waiting], remove_labels: [attention], unassign: [mona]}
  - {<<: *author, name: author, on: {board: team, cards: all, command: author}}
  - &reviewer
    name: ready
    on: {board: team, cards: all, command: ready}
    outsiders: allow
    do: {add_labels: [attention], remove_labels: [waiting], assign: [mona]}
  - {<<: *reviewer, name: urgent, on: {board: team, cards: all, kinds: [card.labeled]}, if: {labels_all: [urgent]}}
  - name: pushed
    on: {board: team, cards: all, kinds: [pull_request.pushed]}
    outsiders: allow
    do: {add_labels: [attention], remove_labels: [waiting, approved]}
  - {name: approved, on: {board: team, cards: all, kinds: [pull_request.approved]}, outsiders: allow, do: {add_labels: [approved]}}
  - {name: lgtm, on: {board: team, cards: all, command: lgtm}, outsiders: allow, do: {add_labels: [approved]}}
  - {name: escalate, rank: 1, on: {board: team, cards: all, command: triage}, outsiders: allow, do: {add_labels: [high], remove_labels: [confirmed]}}
  - {name: triage, on: {board: team, cards: all, command: triage}, outsiders: allow, do: {add_labels: [confirmed], remove_labels: [high]}}
  - {name: pin, on: {board: team, cards: all}, if: {labels_all: [high]}, outsiders: allow, do: {add_labels: [pinned]}}
  - {name: ask, on: {board: team, cards: all, command: needinfo}, outsiders: allow, do: {add_labels: [stale]}}
  - {name: clear, on: {board: team, cards: all, kinds: [card.activity]}, if: {labels_all: [stale]}, outsiders: allow, do: {remove_labels: [stale]}}
`}}

const closeStale = `triggers: [{name: close, on: {board: team, cards: all}, if: {labels_all: [stale]}, idle: 10s, outsiders: allow, do: {move: done}}]`

// otherBot is one of the connection's bot_accounts. outsider is the author of each item.
const otherBot = writer

// Further verbs. A command stands for its comment.
const (
	editsComment  = "edit a comment"
	setsMilestone = "set a milestone"
	locksItem     = "lock"
	unlocksItem   = "unlock"
	// records precedes the tracker's own name for an entry.
	records = "record "
	warns   = "+stale"
	// asksForInfo makes a rule add the warning, without a comment.
	asksForInfo = "/needinfo"
	// triages fires two rules that oppose each other.
	triages = "/triage"
)

// tale is a story about an issue or a pull request that triggerd already knows.
type tale struct {
	onPull bool
	steps  story
}

func (t tale) String() string {
	parts := []string{fmt.Sprintf("pull request: %t", t.onPull)}
	for _, s := range t.steps {
		parts = append(parts, s.by+": "+s.does)
	}
	return strings.Join(parts, "; ")
}

// isAbandoned reports whether the last warning was neither answered nor withdrawn.
func (t tale) isAbandoned() bool {
	for _, s := range slices.Backward(t.steps) {
		switch {
		case s.does == warns, s.does == asksForWarning, s.does == asksForInfo:
			return true
		case s.does == "-stale", isAnswer(s):
			return false
		}
	}
	return false
}

func isAnswer(s step) bool {
	if s.by == otherBot {
		return s.does == "-closed"
	}
	fromElsewhere := hasAnyOf(s.does, "_ref Referenced Mentioned ubscribed Deploy AutomaticBase BaseRefDeleted BaseRefForcePushed")
	onGitHubProject := hasAnyOf(s.does, "Project ConvertedNote ConvertedFromDraft") // which a token may not see
	return s.does == records+"change_issue_ref" || (!fromElsewhere && !onGitHubProject)
}

func hasAnyOf(text, parts string) bool {
	return slices.ContainsFunc(strings.Fields(parts), func(part string) bool { return strings.Contains(text, part) })
}

// plainEntries returns the kinds of a tracker's entries that change no field of a card.
func plainEntries(tracker trackerKind, onPull bool) []string {
	switch tracker {
	case gitea:
		return giteatest.PlainEntries(onPull)
	case github:
		return slices.DeleteFunc(githubtest.TimelineEvents(onPull), func(kind string) bool {
			return hasAnyOf(kind, "abeled ssigned Closed Reopened Merged Renamed ilestoned Locked Unlocked IssueType IssueField StatusChanged HeadRefForcePushed")
		})
	default:
		return []string{"cycleId", "estimate", "parentId", "projectId"}
	}
}

// tales generates steps that fire opposing rules, then a warning, and then what may be an answer.
func tales(tracker trackerKind) *rapid.Generator[tale] {
	return rapid.Custom(func(t *rapid.T) tale {
		onPull := tracker != linear && rapid.Bool().Draw(t, "pull request")
		turns := story{
			{by: mona, does: "/author"},
			{by: mona, does: triages},
			{by: mona, does: "+urgent"},
			{by: outsider, does: "/ready"},
			{by: mona, does: "/lgtm"},
			{by: mona, does: "+approved"},
			{by: otherBot, does: "+feature"},
		}
		if onPull {
			turns = append(story{{by: mona, does: requestsChanges}, {by: mona, does: approves}}, turns...)
		}
		if onPull && tracker == gitea {
			turns = append(story{{by: outsider, does: pushesCode}, {by: outsider, does: forcePushesDocs}}, turns...)
		}
		steps := rapid.Permutation(turns).Draw(t, "turns")[:oneOf(t, 3, 2, 5)]
		warning := story{evenlyOneOf(t, step{by: oneOf(t, otherBot, mona), does: warns}, step{by: mona, does: asksForInfo})}
		return tale{onPull, slices.Concat(steps, warning, afterWarning(t, tracker, onPull))}
	})
}

// afterWarning draws up to two steps that may be an answer.
func afterWarning(t *rapid.T, tracker trackerKind, onPull bool) story {
	entry := records + evenlyOneOf(t, plainEntries(tracker, onPull)...)
	endings := []story{
		{{by: mona, does: entry}},
		{{by: outsider, does: entry}, {by: otherBot, does: "+low"}},
		{{by: otherBot, does: entry}},
		{{by: mona, does: editsComment}},
		{{by: outsider, does: comments}},
		{{by: mona, does: "+bug"}, {by: oneOf(t, mona, otherBot), does: "-bug"}},
		{{by: otherBot, does: "+bug"}, {by: otherBot, does: "-bug"}},
		{{by: otherBot, does: "+closed"}, {by: oneOf(t, otherBot, outsider), does: "-closed"}},
		{},
	}
	if tracker != linear {
		endings = append(endings, story{{by: outsider, does: retitles}}, story{{by: mona, does: "+@writer"}, {by: mona, does: "-@writer"}})
		endings = append(endings, story{{by: oneOf(t, mona, otherBot), does: setsMilestone}}, story{{by: mona, does: locksItem}, {by: mona, does: unlocksItem}})
	}
	if onPull {
		endings = append(endings, story{{by: outsider, does: oneOf(t, pushesCode, togglesDraft, retargets)}}, story{{by: mona, does: reviews}})
	}
	return evenlyOneOf(t, endings...)
}

// evenlyOneOf is oneOf without its preference for the first values.
func evenlyOneOf[T any](t *rapid.T, values ...T) T {
	index := 0
	for range 10 {
		index = 2*index + oneOf(t, 0, 1)
	}
	return values[index%len(values)]
}

var trackersWithHistory = []trackerKind{gitea, github, linear}

func TestGeneratedReadings(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	first := int(random.Seed(t))
	for n := range random.Longer(len(trackersWithHistory)) {
		seed := first + n
		tracker := trackersWithHistory[seed%len(trackersWithHistory)]
		t.Run(fmt.Sprint(seed, " ", tracker), func(t *testing.T) {
			t.Parallel()
			expectSameEndings(t, tracker, rapid.SliceOfN(tales(tracker), storiesPerScene, storiesPerScene).Example(seed))
		})
	}
}

func expectSameEndings(t *testing.T, tracker trackerKind, all []tale) {
	t.Helper()
	want := readVirtual(t, tracker, afterEachStep, all)
	expectAbandonedClosed(t, all, want)
	for i, got := range want {
		triaged := slices.ContainsFunc(all[i].steps, func(s step) bool { return s.does == triages })
		assert.Equal(t, []bool{triaged, triaged, false}, []bool{got["high"], got["pinned"], got["confirmed"]}, "triage: %s", all[i])
	}
	for _, how := range []reading{onceAtTheEnd, byWebhooks} {
		for i, got := range readVirtual(t, tracker, how, all) {
			assert.Equal(t, want[i], got, "read %s: %s", how, all[i])
		}
	}
}

func expectAbandonedClosed(t *testing.T, all []tale, endings []facts) {
	t.Helper()
	for i, got := range endings {
		assert.Equal(t, all[i].isAbandoned(), got[closed], "closed: %s", all[i])
	}
}

func TestW17_EachEntryIsActivityOrAnException(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	for _, tracker := range trackersWithHistory {
		t.Run(string(tracker), func(t *testing.T) {
			t.Parallel()
			warning := step{by: otherBot, does: warns}
			all := []tale{
				{steps: story{warning, {by: mona, does: editsComment}}},
				{steps: story{warning, {by: mona, does: "+bug"}, {by: mona, does: "-bug"}}},
				{steps: story{warning, {by: otherBot, does: "+closed"}, {by: otherBot, does: "-closed"}}},
			}
			ofIssues := plainEntries(tracker, false)
			for _, kind := range plainEntries(tracker, true) {
				all = append(all, tale{!slices.Contains(ofIssues, kind), story{warning, {by: mona, does: records + kind}}})
			}
			expectAbandonedClosed(t, all, readVirtual(t, tracker, onceAtTheEnd, all))
		})
	}
}

// The poll finds mona's label after the bot's entry was made. GitHub's history doesn't explain that entry's update.
func TestW33_AnUpdateWithoutANewHeadIsNoPush(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	steps := story{{by: mona, does: "+approved"}, {by: otherBot, does: warns}, {by: otherBot, does: records + "ConvertedNoteToIssueEvent"}}
	all := []tale{{true, steps}}
	expectAbandonedClosed(t, all, readVirtual(t, github, onceAtTheEnd, all))
}

// turnTales returns sequences on a pull request, and how each must end.
func turnTales() (all []tale, endings []facts) {
	add := func(ending facts, steps ...step) {
		all = append(all, tale{true, steps})
		endings = append(endings, ending)
	}
	push, rejection, ready := step{by: outsider, does: pushesCode}, step{by: mona, does: requestsChanges}, step{by: outsider, does: "/ready"}
	add(facts{"attention": true, "@mona": true}, rejection, ready)
	add(facts{"waiting": true}, ready, rejection)
	add(facts{"attention": true, "@mona": true, "urgent": true}, rejection, step{by: mona, does: "+urgent"})
	add(facts{"attention": true}, step{by: mona, does: "/lgtm"}, push)
	add(facts{"attention": true}, step{by: mona, does: approves}, push)
	add(facts{"attention": true}, step{by: mona, does: warns}, push)
	add(facts{"waiting": true}, push, step{by: mona, does: "/author"})
	add(facts{"attention": true, "approved": true}, push, step{by: mona, does: "/lgtm"})
	add(facts{"attention": true, "approved": true}, push, step{by: mona, does: "+approved"}, step{by: outsider, does: comments})
	return all, endings
}

func TestT12_ReviewsAndPushesKeepTheirPlace(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	all, endings := turnTales()
	for _, tracker := range []trackerKind{gitea, github} {
		for i, got := range readVirtual(t, tracker, onceAtTheEnd, all) {
			want := endings[i]
			if tracker == github && all[i].steps[0].does == pushesCode { // a push without a time counts as the later entry
				want = facts{"attention": true}
			}
			assert.Equal(t, want, got, "%s: %s", tracker, all[i])
		}
	}
}

// A poll of GitHub leaves the newest comments and changes to the next poll.
func TestT12_AReviewOvertakesNothingThatAPollLeaves(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, _ := startTurnStage(t, github, afterEachStep)
		const phases = 8
		items := s.openItems(slices.Repeat([]tale{{onPull: true}}, 2*phases))
		time.Sleep(2 * time.Minute)
		rejection := step{by: mona, does: requestsChanges}
		both := []tale{{steps: story{{by: mona, does: "/ready"}, rejection}}, {steps: story{{by: mona, does: "+urgent"}, rejection}}}
		for pair := range slices.Chunk(items, len(both)) {
			playTales(both, pair, time.Second)
		}
		time.Sleep(3 * time.Minute)
		for n, item := range items {
			assert.True(t, item.read()["waiting"], "item %d", n)
		}
	})
}
