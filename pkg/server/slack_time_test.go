package server

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSlackGetsTheDurationOfATimer(t *testing.T) {
	t.Parallel()
	bodies := make(chan string, 1)
	c := newCommunity(t, communityParams{
		spec: trigger.SubscriptionSpec{On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}, For: "1s"}, bot: trigger.BotSlack, noToken: true,
		launch: func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
			bodies <- r.Body
			return trigger.Launched{}, nil
		},
	})
	c.open("mona")
	require.Eventually(t, func() bool { return len(bodies) > 0 }, wait.Deadline, 10*time.Millisecond)
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(<-bodies), &body))
	require.Equal(t, "1s", body.Subscription.For)
}
