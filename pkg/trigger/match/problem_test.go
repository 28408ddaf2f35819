package match_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func alertTrigger() *trigger.Subscription {
	return &trigger.Subscription{ID: "tell-ops", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "chat", On: trigger.EventFilter{Kinds: trigger.ProblemKinds()}}}
}

func TestProblemsAreSelectedByWhen(t *testing.T) {
	t.Parallel()
	s := alertTrigger()
	s.When = `event.problem.kind == "failed" && event.problem.count > 1 && event.problem.summary.contains("billing")`
	require.NoError(t, match.Validate(s))
	e := &trigger.Event{Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{Kind: trigger.KindProblemOpened}}
	for count, want := range map[int]bool{1: false, 2: true} {
		e.Problem = &trigger.ProblemReport{Kind: "failed", Count: count, Summary: "launches of billing failed"}
		fires, err := match.Stored(s).Match(e)
		require.NoError(t, err)
		require.Equal(t, want, fires)
	}
	s.On.Kinds = []tracker.Kind{tracker.KindCreated}
	s.Edited(time.Now())
	require.Contains(t, s.Requires, trigger.FeatureProblems, "an older replica can't compile it")
}

func TestProblemTriggersRejectWhatCannotWork(t *testing.T) {
	t.Parallel()
	for field, change := range map[string]func(*trigger.Subscription){
		"on.board":       func(s *trigger.Subscription) { s.On.BoardID = "work" },
		"on.actors":      func(s *trigger.Subscription) { s.On.Actors = []string{"mona"} },
		"if":             func(s *trigger.Subscription) { s.If.LabelsNone = []string{"quiet"} },
		"when":           func(s *trigger.Subscription) { s.When = `card.title != ""` },
		"mode":           func(s *trigger.Subscription) { s.Mode = trigger.ModePromote },
		"max_per_minute": func(s *trigger.Subscription) { s.MaxPerMinute = new(5) },
		"do": func(s *trigger.Subscription) {
			s.BotID = ""
			s.Do = &trigger.CardAction{Comment: "Oh no"}
		},
	} {
		s := alertTrigger()
		change(s)
		faults := match.Faults(s)
		require.Len(t, faults, 1, field)
		require.Equal(t, field, faults[0].Field)
	}
}
