package match_test

import (
	"testing"

	"github.com/stretchr/testify/require"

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
	} {
		s := &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{BotID: "b", When: when}}
		s.On.Kinds = []tracker.Kind{tracker.KindMoved}
		require.ErrorContains(t, match.Stored(s).Broken(), "can be used only in ${…}", when)
	}
}
