package enginetest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestATriggerGetsItsOwnCommandFromAnyLine(t *testing.T) {
	s := Embedded(t).pullStory(t, 3)
	s.Edit(t, "fix", func(sub *trigger.Subscription) {
		sub.When = `event.command.name == "fix"`
		sub.Args = map[string]string{"task": "${event.command.text}"}
	})
	s.review(tracker.VerdictCommented, "It fails:\n/tmp is full.\n\n@bot /fix clean up")
	s.round()
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(s.Launches.All()[0].Body), &body))
	const text = "It fails:\n/tmp is full.\n\nclean up"
	require.Equal(t, tracker.Command{Name: "fix", Text: text}, body.Event.Command)
	require.Equal(t, text, body.Args["task"])
	require.Contains(t, body.Event.TranscriptSince(time.Time{}), "/fix It fails:")
}

func TestW16_OnlyALeadingCommandKeepsACommentFromAnswering(t *testing.T) {
	s := Embedded(t).pullStory(t, 3)
	s.Tail.Runs = engine.NewRuns(s.Faults, zerolog.Nop())
	s.Subscribe(t, "deploy", "", func(sub *trigger.Subscription) {
		sub.SubscriptionSpec = trigger.SubscriptionSpec{BotID: "other", On: trigger.EventFilter{Command: "deploy"}}
	})
	s.say(pullCard, "/fix")
	s.attempt()
	s.ends(trigger.Report{State: trigger.RunNeedsInput, Text: "Which directory?"})
	s.say(pullCard, "/deploy")
	require.Empty(t, s.Rows(t)[0].Answers())
	s.say(pullCard, "This one:\n/deploy")
	require.Len(t, s.Rows(t)[0].Answers(), 1)
	s.say(pullCard, "And now:\n/deploy")
	s.requireStates("running", "pending", "answered", "pending")
}
