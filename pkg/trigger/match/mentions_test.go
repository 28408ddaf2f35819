package match_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func commenting(text string) *trigger.Subscription {
	s := &trigger.Subscription{ID: "remind"}
	s.On.Kinds = []tracker.Kind{tracker.KindCreated}
	s.Do = &trigger.CardAction{Comment: text}
	s.Edited(time.Time{})
	return s
}

func TestACommentMentionsEachAssignee(t *testing.T) {
	t.Parallel()
	s := commenting("@${card.assignees} Any news?")
	require.NoError(t, match.Validate(s))
	m := match.Stored(s)
	for want, assignees := range map[string][]string{"Any news?": nil, "@ana @bo_li @c-d.e Any news?": {"ana", "bo_li", "c-d.e"}} {
		card := &tracker.Card{Assignees: assignees, External: &tracker.External{}}
		require.Equal(t, want, m.TrackerComment(s.Do, &trigger.Effect{}, card))
		action, err := m.Action(s.Do, &trigger.Event{}, card, nil)
		require.NoError(t, err)
		require.Equal(t, want, action.Comment)
	}
	hostile := &tracker.Card{Assignees: []string{"ana @octo/everyone"}, External: &tracker.External{}}
	require.NotContains(t, m.TrackerComment(s.Do, &trigger.Effect{}, hostile), "@octo/everyone")
	require.ErrorContains(t, match.Validate(commenting(`@${card.title.split(" ")}`)), "must yield a string")
}

func TestExpressionsSeeLineFeeds(t *testing.T) {
	t.Parallel()
	const written = "### OS\r\n\r\nAndroid\r\n"
	e := &trigger.Event{Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindCreated, After: &tracker.Snapshot{}, Body: new(written), Comment: &tracker.CommentText{Text: written},
	}}
	for _, when := range []string{
		`card.body.contains("### OS\n\nAndroid")`, `card.body.matches("(?m)^Android$")`, `event.comment.text.matches("(?m)^Android$")`,
		`card.body.contains("OS\r\n")`, `card.body.matches(r"OS\r\n")`, `card.body.matches("OS\\r\\n")`,
	} {
		s := commenting("Hello")
		s.When = when
		fires, err := match.Stored(s).Match(e)
		require.NoError(t, err)
		require.True(t, fires, when)
	}
	s := &trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Args: map[string]string{"os": `${card.body.split("\n")[2]}`}}}
	args, err := match.Stored(s).LaunchArgs(e, &tracker.Card{Body: written})
	require.NoError(t, err)
	require.Equal(t, "Android", args["os"])
}
