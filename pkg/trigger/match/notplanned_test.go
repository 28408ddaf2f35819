package match

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func closing(external *tracker.External) *trigger.Event {
	card := func(column string) *tracker.Snapshot {
		return &tracker.Snapshot{BoardID: "work", ColumnID: column, External: external, PullRequest: tracker.PullFields{Base: "main", Head: "fix"}}
	}
	return &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindMoved, BoardID: "work", CardID: "c1", FromColumn: "todo", ToColumn: "done", Before: card("todo"), After: card("done"),
	}}
}

func TestAbandonedWorkFiresNoTriggerThatNamesTheClosedColumn(t *testing.T) {
	t.Parallel()
	moved := []tracker.Kind{tracker.KindMoved}
	for name, c := range map[string]struct {
		spec  trigger.SubscriptionSpec
		fires bool
	}{
		"on.to":      {trigger.SubscriptionSpec{On: trigger.EventFilter{To: "done"}}, false},
		"if.columns": {trigger.SubscriptionSpec{If: trigger.Conditions{Columns: []string{"done"}}}, false},
		"when":       {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: moved}, When: `event.to == "done"`}, false},
		"on.from":    {trigger.SubscriptionSpec{On: trigger.EventFilter{From: "todo"}}, true},
		"any move":   {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: moved}}, true},
	} {
		sub := &trigger.Subscription{ID: "deploy", SubscriptionSpec: c.spec}
		sub.On.BoardID = "work"
		sub.BotID = "ci"
		e := closing(nil)
		require.True(t, explainedMatch(t, sub, e), name)
		e.NotPlanned = true
		require.Equal(t, c.fires, explainedMatch(t, sub, e), name)
	}
}

func TestATriggerSeesOnlyIssuesUnlessItIsAboutPullRequests(t *testing.T) {
	t.Parallel()
	done := trigger.EventFilter{To: "done"}
	for name, c := range map[string]struct {
		spec trigger.SubscriptionSpec
		sees bool
	}{
		"unset":              {trigger.SubscriptionSpec{On: done}, false},
		"a count of links":   {trigger.SubscriptionSpec{On: done, When: `card.open_pull_requests == 0`}, false},
		"a word":             {trigger.SubscriptionSpec{On: done, When: `card.title != "pull_request"`}, false},
		"all":                {trigger.SubscriptionSpec{On: trigger.EventFilter{To: "done", Cards: trigger.CardsAll}}, true},
		"a condition":        {trigger.SubscriptionSpec{On: done, When: `card.pull_request.base == "main"`}, true},
		"an argument":        {trigger.SubscriptionSpec{On: done, Args: map[string]string{"ref": "${card.pull_request.head}"}}, true},
		"a push among kinds": {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved, tracker.KindPushed}}}, true},
		"a failed run":       {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindMoved, trigger.KindRunFailed}}}, true},
	} {
		sub := &trigger.Subscription{ID: "deploy", SubscriptionSpec: c.spec}
		sub.On.BoardID = "work"
		sub.BotID = "ci"
		require.Equal(t, c.sees, explainedMatch(t, sub, closing(&tracker.External{PullRequest: true})), name)
	}
}
