package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// say adds a person's comment to a card, and inserts its rows.
func (s *pullStory) say(card, text string) {
	s.t.Helper()
	s.Pass(time.Second)
	c := tracker.Comment{ID: fmt.Sprint("github-", s.Now().UnixNano()), Actor: Mona, URL: "https://tracker.example/1", At: s.Now(), Body: text}
	_, err := s.Board.AddTrackerComment(s.t.Context(), Tenant, card, board.TrackerComment{Comment: c})
	require.NoError(s.t, err)
	s.Relayed(s.t, card)
	s.Drain(s.t)
}

func (b *Bundle) TestW13_AFreeSlotGoesToAFollowUp(t *testing.T) {
	s := b.pullStory(t, 3)
	b.Subscribe(t, "feed", "", func(sub *trigger.Subscription) {
		sub.SubscriptionSpec = trigger.SubscriptionSpec{BotID: "bot1", On: trigger.EventFilter{Command: "feed"}, Order: trigger.OrderCard}
	})
	for _, card := range []string{"new", "begun", "asked"} {
		b.Create(t, card, "open")
	}
	s.say("begun", "/fix")
	s.round()
	s.say("asked", "/fix")
	s.attempt()
	s.ends(trigger.Report{State: trigger.RunNeedsInput, Text: "Which?"})
	s.ends(trigger.Report{State: trigger.RunSucceeded, KeepQuestion: true})
	b.Tail.Runs = engine.NewRuns(b.Faults, zerolog.Nop())

	s.say("new", "/fix")
	s.say("begun", "/fix again")
	s.checksFail()
	s.say("asked", "This one.")
	var order []string
	for slot := range 4 {
		p := s.claim(trigger.LaneBot("bot1"))
		p.Now = p.Now.Add(time.Second)
		p.Slot = fmt.Sprint("slot", slot)
		claimed, err := b.Real.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		require.Len(t, claimed, 1, "%v", s.states())
		order = append(order, claimed[0].CardID)
	}
	require.Equal(t, []string{"begun", pullCard, "asked", "new"}, order)

	s.say(pullCard, "/feed")
	rows := s.Rows(t)
	require.Equal(t, "feed", rows[len(rows)-1].SubscriptionID)
	require.False(t, rows[len(rows)-1].FollowUp, "an ordered launch keeps its place")
}
