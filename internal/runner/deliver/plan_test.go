package deliver

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPlanInheritance(t *testing.T) {
	for last, want := range map[lastRun]inheritance{
		{}:                                 adoptWork,
		{asked: true}:                      adoptWork,
		{finished: true, sameLaunch: true}: adoptWork,
		{finished: true}:                   buildOnWork,
		{stopped: true, sameLaunch: true}:  resumeStoppedWork,
		{stopped: true, asked: true}:       resumeStoppedWork,
		{stopped: true}:                    setStoppedWorkAside,
		{stopped: true, finished: true}:    setStoppedWorkAside,
	} {
		assert.Equal(t, want, planInheritance(last), "%+v", last)
	}
}

func TestAskedByPerson(t *testing.T) {
	event := func(kind tracker.Kind, actor tracker.ActorKind, c trigger.Conversation) *trigger.LaunchEvent {
		return &trigger.LaunchEvent{Event: trigger.Event{BoardEvent: tracker.BoardEvent{Kind: kind, Actor: tracker.Actor{Kind: actor}}}, Conversation: c}
	}
	fix := tracker.Command{Name: "fix"}
	assert.True(t, askedByPerson(event(tracker.KindCommented, tracker.ActorHuman, trigger.Conversation{Command: fix})))
	assert.True(t, askedByPerson(event(tracker.KindMoved, tracker.ActorHuman, trigger.Conversation{})))
	assert.False(t, askedByPerson(event(tracker.KindCommented, tracker.ActorHuman, trigger.Conversation{Command: fix, CommandBy: &trigger.Author{Outsider: true}})))
	assert.False(t, askedByPerson(event(tracker.KindMoved, tracker.ActorSystem, trigger.Conversation{})))
	assert.False(t, askedByPerson(event(tracker.KindChangesRequested, tracker.ActorHuman, trigger.Conversation{})))
}

func TestPlanCatchUp(t *testing.T) {
	for name, c := range map[string]struct {
		position
		want catchUp
	}{
		"nothing to follow":              {position{}, stay},
		"nobody has pushed":              {position{tip: "a", known: "a", extends: true, takenIn: true}, noteTip},
		"the agent has amended the tip":  {position{tip: "a", known: "a", extends: true}, stay},
		"a push beside commits":          {position{tip: "b", known: "a", extends: true, keepsCommits: true}, mergeTip},
		"a push beside uncommitted work": {position{tip: "b", known: "a", extends: true}, replayWork},
		"a person has amended":           {position{tip: "b", known: "a", keepsCommits: true}, replayWork},
		"a person has dropped a commit":  {position{tip: "a", known: "b", takenIn: true}, replayWork},
		"a person merges it by hand":     {position{tip: "b", known: "a", extends: true, merging: true}, stay},
		"conflicts come first":           {position{tip: "b", known: "a", unresolved: true}, stay},
		"the base has moved":             {position{tip: "b", known: "a", onBase: true, extends: true}, stay},
		"the base was rewritten":         {position{tip: "b", known: "a", onBase: true}, replayWork},
	} {
		assert.Equal(t, c.want, planCatchUp(c.position), name)
	}
}

func TestPlanFold(t *testing.T) {
	for d, want := range map[draft]bool{
		{}:                             false,
		{committed: true}:              false,
		{named: true}:                  false,
		{named: true, committed: true}: true,
		{rewritten: true}:              true,
		{conflicted: true}:             true,
		{refused: true}:                true,
	} {
		assert.Equal(t, want, planFold(d), "%+v", d)
	}
}

func TestPlanDelivery(t *testing.T) {
	for o, want := range map[outcome]delivery{
		{news: true}:                               pushWork,
		{news: true, needsNone: true}:              pushWork,
		{news: true, reworded: true}:               pushWork,
		{news: true, squash: true}:                 squashAndPush,
		{news: true, empty: true}:                  askWhatToDo,
		{news: true, empty: true, needsNone: true}: endUnchanged,

		{pushed: true}: describeOnly,
		{pushed: true, news: true, empty: true, needsNone: true}:     askWhatToDo,
		{pushed: true, squash: true, mayRewrite: true, sole: true}:   squashAndPush,
		{pushed: true, squash: true, mayRewrite: true}:               askHowToReword,
		{pushed: true, squash: true, sole: true}:                     askHowToReword,
		{pushed: true, reworded: true, mayRewrite: true, sole: true}: askHowToReword,
		{pushed: true, news: true, reworded: true}:                   pushUnrewritten,
		{pushed: true, news: true, squash: true, sole: true}:         pushUnrewritten,
	} {
		assert.Equal(t, want, planDelivery(o), "%+v", o)
	}
}

func TestPlanRemedy(t *testing.T) {
	// For a script, and for an agent after no, one and two repairs.
	for f, want := range map[fault][]remedy{
		failedCheck:       {failRun, handBack, handBack, askPerson},
		largeFile:         {failRun, handBack, handBack, askPerson},
		forbidden:         {failRun, handBack, handBack, askPerson},
		blockedPush:       {failRun, askPerson, askPerson, askPerson},
		rejectedPush:      {failRun, handBack, handBack, askPerson},
		newConflict:       {failRun, handOver, handOver, handOver},
		protectedChange:   {askPerson, askPerson, askPerson, askPerson},
		untouchedConflict: {askPerson, askPerson, askPerson, askPerson},
	} {
		assert.Equal(t, want, []remedy{planRemedy(f, false, 0), planRemedy(f, true, 0), planRemedy(f, true, 1), planRemedy(f, true, 2)}, f)
	}
}
