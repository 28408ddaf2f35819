package server

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A Slack bot gets the names of the event's columns. The body of other bots does not change.
func TestSlackGetsColumnNames(t *testing.T) {
	t.Parallel()
	for kind, want := range map[trigger.BotKind]map[string]string{trigger.BotSlack: {"todo": "To do"}, trigger.BotHTTP: nil} {
		bodies := make(chan string, 1)
		c := newCommunity(t, communityParams{
			spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}}, bot: kind, noToken: true,
			launch: func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
				bodies <- r.Body
				return trigger.Launched{}, nil
			},
		})
		c.open("mona")
		c.is("launched")
		var body trigger.LaunchBody
		require.NoError(t, json.Unmarshal([]byte(<-bodies), &body))
		require.Equal(t, want, body.Event.ColumnNames)
	}
}
