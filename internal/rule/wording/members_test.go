package wording

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/testing/pagetext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEveryTextOfALaunchHasWordsForMembers(t *testing.T) {
	t.Parallel()
	all := []Entry{awaitsCard, retrying, applying, unsent, asking, stopping, takenBack, stoppedLeft, rerunning, discardedBy, resumed, idleTimer}
	all = slices.AppendSeq(all, maps.Values(states))
	all = slices.AppendSeq(all, maps.Values(outcomes))
	all = slices.AppendSeq(all, maps.Values(failures))
	all = slices.AppendSeq(all, maps.Values(unfired))
	for _, cause := range waitcause.All() {
		all = append(all, causeEntry(cause.Code))
	}
	for reason := range heldByEdit {
		all = append(all, heldByEditEntry(reason))
	}
	for _, e := range all {
		text := e.forMembers().Sentences()
		assert.NotRegexp(t, pagetext.OurWords, text)
		assert.NotContains(t, text, "triggerd", "members know only their application")
		assert.NotRegexp(t, "`|\\{(behind|launch|loop|run|worker|rival|trigger)\\}|(^|[ (])[a-z]+[_.][a-z]", text, "a command, an id, a name or a field")
	}
	for action := range Actions {
		texts := ActionFor(action, true)
		assert.NotRegexp(t, pagetext.OurWords, texts.Label+" "+texts.Past+" "+texts.Result)
	}
}

func TestOnlyAMembersCopyOfARowHasTheirWords(t *testing.T) {
	t.Parallel()
	row := &trigger.Effect{State: trigger.StateReconcile}
	wait := NewWait(waitcause.Rate, "limit", "1/s")
	assert.Equal(t, "Unconfirmed: there was no clear response, so the bot may have started.", Of(row).Sentences())
	assert.Equal(t, "the bot's rate allows no request yet", wait.For(row).Text)

	row.ForMember = true
	assert.Equal(t, "No response: there was no clear response, so it is unknown whether the request arrived.", Of(row).Sentences())
	assert.Equal(t, "The limit is 1/s. The request is sent automatically.", wait.For(row).More)
}

func TestMembersDoNotReadTheNameOfWhatHasMovedACard(t *testing.T) {
	t.Parallel()
	for kind, want := range map[tracker.ActorKind]string{
		tracker.ActorHuman: "m-close", tracker.ActorSystem: "an automation", tracker.ActorBot: "an automation",
	} {
		by := tracker.Actor{Kind: kind, ID: "acme/m-close", Name: "m-close"}
		row := &trigger.Effect{
			State: trigger.StateDone, Outcome: trigger.OutcomeMoveSkipped, ForMember: true,
			Skipped: &trigger.SkippedMove{To: "Doing", By: by, Column: "Done"},
			Left:    &trigger.Departure{How: trigger.LeftByMove, By: by, Column: "Done"},
		}
		assert.Equal(t, "the move to Doing was skipped because "+want+" moved the card to Done", Of(row).Text)
		assert.Equal(t, want+" moved the card to Done", Left(row))
		row.ForMember = false
		assert.Equal(t, "m-close moved the card to Done", Left(row))
	}
}
