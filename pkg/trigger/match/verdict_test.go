package match_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestVerdictSaysWhatWasWantedAndFound(t *testing.T) {
	t.Parallel()
	verdict := func(s *trigger.Subscription, e *trigger.Event) match.Verdict {
		m, err := match.New(s)
		require.NoError(t, err)
		return m.Verdict(e)
	}
	shipIt := &trigger.Subscription{
		ID: "s1", SubscriptionSpec: trigger.SubscriptionSpec{
			If: trigger.Conditions{Columns: []string{"ready"}, LabelsAll: []string{"ship-it"}}, When: `card.title != ""`,
		},
	}
	titled := snap("ready", "Ship-It", "bug")
	titled.Title = "x"
	actor := match.Condition{Name: "actor", Wanted: "no bot: a bot's changes fire only triggers that name it", Found: `human "mona"`, Held: true}
	column := match.Condition{Name: "if.columns", Wanted: `in the column "ready"`, Found: `in the column "ready"`, Held: true, Has: []string{"ready"}}
	label := match.Condition{Name: "if.labels_all", Wanted: `all of the labels "ship-it"`, Found: `"Ship-It", "bug"`, Held: true, Has: []string{"Ship-It", "bug"}}
	when := match.Condition{Name: "when", Wanted: `card.title != "" to be true`, Found: "true", Held: true}
	edge := match.Condition{Name: "edge", Wanted: "conditions that did not all hold before the event", Found: "a new card", Held: true}
	require.Equal(t, match.Verdict{
		EventID: "acme/000000000007", EventSeq: 7, SubscriptionID: "s1", Fires: true,
		Summary:    "It fires: the conditions became true with this event.",
		Conditions: []match.Condition{actor, column, label, when, edge},
	}, verdict(shipIt, event(tracker.KindCreated, nil, titled)))

	// Conditions after the first that did not hold are told of too.
	actor.Held, actor.Found, actor.Short = false, `bot "bot9"`, "a bot did this"
	edge.Held, edge.Found, edge.Short = false, "they all held before", "the conditions were already true"
	require.Equal(t, match.Verdict{
		EventID: "acme/000000000007", EventSeq: 7, SubscriptionID: "s1",
		Summary:    `It does not fire: wanted no bot: a bot's changes fire only triggers that name it, found bot "bot9".`,
		Conditions: []match.Condition{actor, column, label, when, edge},
	}, verdict(shipIt, event(tracker.KindEdited, titled, titled, by(tracker.ActorBot, "bot9"))))

	fails := onEdit(`card.labels[5] == "x"`)
	v := verdict(fails, event(tracker.KindEdited, titled, titled))
	require.False(t, v.Fires)
	require.Equal(t, "when: index out of bounds: 5", v.Error)
	require.Equal(t, "The evaluation failed: when: index out of bounds: 5.", v.Summary)
	require.Equal(t, match.Condition{
		Name: "when", Wanted: `card.labels[5] == "x" to be true`, Found: "an evaluation that failed, when: index out of bounds: 5",
		Short: "its condition can't be evaluated",
	}, v.Conditions[len(v.Conditions)-1])

	// What fails but does not decide is no error.
	v = verdict(fails, event(tracker.KindMoved, titled, titled))
	require.Empty(t, v.Error)
	require.Equal(t, "It does not fire: wanted card.edited, found card.moved.", v.Summary)
}

// Few words and the labels say what to do about a condition.
func TestConditionsInAFewWords(t *testing.T) {
	t.Parallel()
	card := snap("backlog", "Bug", "wip")
	moved := event(tracker.KindMoved, snap("ready", "Bug", "wip"), card, by(tracker.ActorHuman, "mona"))
	moved.FromColumn, moved.ToColumn = "ready", "backlog"
	unseen := *moved
	unseen.After = nil
	for short, c := range map[string]struct {
		spec         trigger.SubscriptionSpec
		e            *trigger.Event
		lacks, extra []string
	}{
		"it is in backlog":                    {trigger.SubscriptionSpec{If: trigger.Conditions{Columns: []string{"ready"}}}, moved, nil, nil},
		"it has no ship-it and no Docs":       {trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"ship-it", "bug", "Docs"}}}, moved, []string{"ship-it", "Docs"}, nil},
		"it has no ship-it or docs":           {trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAny: []string{"ship-it", "docs"}}}, moved, []string{"ship-it", "docs"}, nil},
		"it has Bug and wip":                  {trigger.SubscriptionSpec{If: trigger.Conditions{LabelsNone: []string{"bug", "WIP", "later"}}}, moved, nil, []string{"Bug", "wip"}},
		"it is not assigned to hubot":         {trigger.SubscriptionSpec{If: trigger.Conditions{Assignees: []string{"hubot"}}}, moved, nil, nil},
		"mona did this":                       {trigger.SubscriptionSpec{On: trigger.EventFilter{Actors: []string{"hubot"}, To: "backlog"}}, moved, nil, nil},
		"it came from ready":                  {trigger.SubscriptionSpec{On: trigger.EventFilter{From: "done"}}, moved, nil, nil},
		"it went to backlog":                  {trigger.SubscriptionSpec{On: trigger.EventFilter{To: "done"}}, moved, nil, nil},
		"it was moved, not labelled":          {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}}, moved, nil, nil},
		"its condition is not true":           {trigger.SubscriptionSpec{When: `card.title == "x"`}, moved, nil, nil},
		"the card's state is not known":       {trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"ship-it"}}}, &unseen, nil, nil},
		"ship-it was not added by this event": {trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindLabeled}}, If: trigger.Conditions{LabelsAll: []string{"ship-it"}}}, event(tracker.KindLabeled, nil, snap("ready", "ship-it")), nil, nil},
		"it is on the board b1":               {trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "b2", To: "backlog"}}, moved, nil, nil},
		"it came from the source board":       {trigger.SubscriptionSpec{On: trigger.EventFilter{To: "backlog", Sources: []trigger.Source{trigger.SourceCustom}}}, moved, nil, nil},
		"the conditions were already true":    {trigger.SubscriptionSpec{If: trigger.Conditions{LabelsAll: []string{"bug"}}}, moved, nil, nil},
	} {
		m, err := match.New(&trigger.Subscription{SubscriptionSpec: c.spec})
		require.NoError(t, err, short)
		conditions := m.Verdict(c.e).Conditions
		i := slices.IndexFunc(conditions, func(c match.Condition) bool { return !c.Held })
		require.GreaterOrEqual(t, i, 0, short)
		require.Equal(t, short, conditions[i].Short)
		if i+1 < len(conditions) && short == "the card's state is not known" {
			i++ // the labels
		}
		require.Equal(t, c.lacks, conditions[i].Lacks, short)
		require.Equal(t, c.extra, conditions[i].Extra, short)
	}
}
