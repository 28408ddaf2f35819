package match_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const displayNames = `${card.display_name}|${card.board_title}|${card.label_names.join("+")}|${card.assignee_names.join("+")}|${actor.display_name}`

func TestDisplayNamesOfOtherBoardsAreTheirIDs(t *testing.T) {
	card := &tracker.Card{BoardID: "work~abc", Number: 7, Labels: []string{"bug", "ui"}, Assignees: []string{"mona"}}
	e := &trigger.Event{BoardEvent: tracker.BoardEvent{Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "token:hubot"}, After: card.Snapshot()}}
	s := &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Args: map[string]string{"text": displayNames}}}
	args, err := match.Stored(s).LaunchArgs(e, card)
	require.NoError(t, err)
	require.Equal(t, "work-7|work|bug+ui|mona|hubot", args["text"])
}

func TestConditionsHaveNoDisplayNames(t *testing.T) {
	for _, when := range []string{
		`card.display_name == "x"`, `card.board_title == "x"`, `"x" in card.label_names`, `"x" in card.assignee_names`, `actor.display_name == "x"`,
		`card.author_name == "x"`, `"x" in card.ungrouped_labels`,
	} {
		s := &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", When: when}}
		s.On.Kinds = []tracker.Kind{tracker.KindMoved}
		require.ErrorContains(t, match.Stored(s).Broken(), "can be used only in ${…}", when)
	}
}

// namedPeople gives each person a name.
type namedPeople struct{ display.Boards }

func (namedPeople) PersonName(_, id string) (string, bool) { return "Name of " + id, true }

func TestActionsReadTheAuthorsNameAndUngroupedLabels(t *testing.T) {
	board := &tracker.Board{ID: "site", Declared: &tracker.Declaration{LabelGroups: [][]string{{"low", "high"}}}}
	card := &tracker.Card{BoardID: "site", Labels: []string{"bug", "high", "ui"}}
	card.OpenedBy = "u7"
	e := &trigger.Event{Names: namedPeople{display.Boards{"site": board}}}
	s := &trigger.Subscription{}
	s.Do = &trigger.CardAction{RemoveLabels: []string{"${card.ungrouped_labels}"}, Comment: "Ask ${card.author_name}"}
	action, err := match.Stored(s).Action(s.Do, e, card, nil)
	require.NoError(t, err)
	require.Equal(t, &trigger.CardAction{RemoveLabels: []string{"bug", "ui"}, Comment: "Ask Name of u7"}, action)

	action, err = match.Stored(s).Action(s.Do, &trigger.Event{}, card, nil)
	require.NoError(t, err)
	require.Equal(t, &trigger.CardAction{RemoveLabels: card.Labels, Comment: "Ask u7"}, action, "a board that is not declared")
}
