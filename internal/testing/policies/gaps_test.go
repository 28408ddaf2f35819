package policies

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// Whatever was missed: at a random moment, triggerd loses its data, its connection or its clearing rule for a while, or
// first arrives. Afterwards no item is closed that a person answered after its warning, and every unanswered one is
// closed. Old history launches nothing. The scenes leave out these exceptions:
//
//   - A closing that falls due while no clearing rule is enabled. So such a gap ends before the first closing.
//   - Steps within two seconds are one edit.
//   - On GitHub, a comment and a change within one second have no order. Without its data, triggerd takes the change
//     for an answer.
//   - GitHub's history has no pushes, so an import takes a pull request's last update for one unless an entry explains
//     it. So before an import, no step is a reference, a deployment or about a project.
//   - An action that is applied just after the connection's deletion removes a warning only from the card. So does an
//     action whose write still waits at the deletion. The card then also misses a second warning from the gap.
//   - An action that a pause has held removes a second warning if no poll has found that warning yet.
//   - A webhook that arrives after the gap is news, and so is the creation of its issue within the last ten minutes.
//   - No history says who edited a description, so nobody edits one.

// loss is what triggerd lacks during a gap.
type loss string

const (
	notArrived     loss = "first arrival"
	dataLost       loss = "data lost"
	connectionLost loss = "connection deleted"
	ruleDeleted    loss = "rule deleted"
	ruleDisabled   loss = "rule disabled"
	rulePaused     loss = "rule paused"
)

var losses = []loss{notArrived, dataLost, connectionLost, ruleDeleted, ruleDisabled, rulePaused}

// endsWithImport reports whether all that precedes the end of the gap is old history.
func (l loss) endsWithImport() bool { return l == notArrived || l == dataLost || l == connectionLost }

const (
	// stepPause is the time between a tale's steps, and stepsMax their greatest number.
	stepPause = 20 * time.Second
	stepsMax  = 7
	// answerWithin is the wait of the closing rule. All steps precede the first closing.
	answerWithin = 5 * time.Minute
)

// The forms of the closing rule, each without its duration.
const (
	byIdleTimer = "on: {board: team, cards: all}, idle"
	byForTimer  = `on: {board: team, cards: all}, when: "!card.finished", for`
	bySweep     = `on: {board: team, cards: all, schedule: "* * * * *"}, idle`
)

// asksForWarning makes triggerd post the warning itself. It is a tale's first step.
const asksForWarning = "+waiting"

// gapScene has tales, and a gap whose times count from the tales' second steps.
type gapScene struct {
	tracker       trackerKind
	feed          feed
	closing       string
	loss          loss
	begins, lasts time.Duration
	tales         []tale
	// paused is the path of what a scene with pausePolicy pauses.
	paused string
}

func (g gapScene) String() string {
	return fmt.Sprintf("%s, %s, %s %s at %s for %s, closing %s", g.tracker, g.feed, g.loss, g.paused, g.begins, g.lasts, g.closing)
}

// drawGap draws a scene without tales.
func drawGap(t *rapid.T, tracker trackerKind, lost loss) gapScene {
	g := gapScene{tracker: tracker, loss: lost}
	g.feed = evenlyOneOf(t, polls, latePolls, webhooks)
	g.closing = evenlyOneOf(t, byIdleTimer, byForTimer, bySweep)
	g.begins = time.Duration(rapid.IntRange(-5, 80).Draw(t, "begins")) * time.Second
	g.lasts = evenlyOneOf(t, 10*time.Second, 45*time.Second, 2*time.Minute, answerWithin+2*time.Minute)
	return g
}

func gapScenes(tracker trackerKind, lost loss) *rapid.Generator[gapScene] {
	return rapid.Custom(func(t *rapid.T) gapScene {
		g := drawGap(t, tracker, lost)
		if lost == ruleDeleted || lost == ruleDisabled {
			g.lasts = min(g.lasts, 2*time.Minute)
		}
		for range storiesPerScene {
			g.tales = append(g.tales, gapTale(t, tracker, lost))
		}
		return g
	})
}

// gapTale draws a warning, with steps before and after it.
func gapTale(t *rapid.T, tracker trackerKind, lost loss) tale {
	onPull := rapid.Bool().Draw(t, "pull request")
	warning, withdrawal := step{by: otherBot, does: warns}, step{by: otherBot, does: "-stale"}
	beginnings := []story{
		{warning},
		{warning, {by: otherBot, does: comments}},
		{{by: outsider, does: comments}, {by: mona, does: warns}},
		{{by: mona, does: records + evenlyOneOf(t, plainEntries(tracker, onPull)...)}, warning},
		{warning, {by: outsider, does: comments}, withdrawal, warning},
	}
	if onPull {
		beginnings = append(beginnings, story{evenlyOneOf(t, step{by: outsider, does: pushesDocs}, step{by: mona, does: approves}), warning})
	}
	if lost != notArrived {
		own := story{{by: mona, does: asksForWarning}}
		beginnings = append(beginnings, own, own)
	}
	last := evenlyOneOf(t, nil, nil, nil, nil, story{{by: otherBot, does: "+feature"}}, story{{by: otherBot, does: comments}}, story{withdrawal})
	middle := afterWarning(t, tracker, onPull)
	if evenlyOneOf(t, false, false, true) { // or few items would stay unanswered
		middle = evenlyOneOf(t, nil, story{{by: otherBot, does: "+low"}}, story{{by: otherBot, does: "+bug"}, {by: otherBot, does: "-bug"}})
	}
	beginning := evenlyOneOf(t, beginnings...)
	guessesPushes := tracker == github && onPull && lost.endsWithImport()
	if guessesPushes && len(middle) > 0 && hasAnyOf(middle[0].does, "Referenced Mentioned ubscribed Deploy Project ConvertedNote ConvertedFromDraft") {
		middle = middle[1:]
	}
	return tale{onPull, slices.Concat(beginning, middle, last)}
}

func TestGeneratedGaps(t *testing.T) {
	tier.Slow(t)
	npm.Require(t)
	t.Parallel()
	first := int(random.Seed(t))
	for n := range random.Longer(len(losses)) {
		seed := first + n
		lost, round := losses[seed%len(losses)], seed/len(losses)
		tracker := []trackerKind{gitea, github}[(seed%2+round)%2]
		t.Run(fmt.Sprint(seed, " ", tracker, " ", lost), func(t *testing.T) {
			t.Parallel()
			playGap(t, gapScenes(tracker, lost).Example(seed))
		})
	}
}
