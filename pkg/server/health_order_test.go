package server

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// line stores a trigger with an order: its first launch, and 49 that wait for their turn.
func (s *scene) line(first trigger.State, change ...func(*trigger.Effect)) {
	require.NoError(s.t, s.Mem.Subscriptions().Save(s.t.Context(), &trigger.Subscription{
		TenantID: "acme", ID: "greet", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, Order: trigger.OrderTrigger},
	}))
	ordered := func(e *trigger.Effect) { e.OrderKey = "greet" }
	s.launch(first, append(change, ordered)...)
	for range 49 {
		s.launch(trigger.StateWaiting, ordered, because(trigger.ReasonOrder))
	}
	s.launch(trigger.StateWaiting, ordered, because(trigger.ReasonNotDue))
	s.launch(trigger.StateWaiting, ordered, because(trigger.ReasonBlocked))
}

func TestHealth_LaunchesThatWaitForTheirTurnAreBacklog(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		arrange  func(s *scene)
		troubles []string
		// The numbers of the metric, of the overview and of the bot's health.
		ordered, waiting, ofBot int
	}{
		"the first one fails": {
			func(s *scene) { s.line(trigger.StatePending, failing) }, []string{"50 retrying warning"}, 49, 49, 50,
		},
		"no replica claims the first one": {
			func(s *scene) { s.line(trigger.StatePending) }, []string{"50 waiting critical"}, 49, 50, 50,
		},
		"the first one is unconfirmed": {
			func(s *scene) { s.line(trigger.StateReconcile) }, []string{"1 reconcile critical", "49 waiting info"}, 49, 49, 49,
		},
		"the first one is being sent": {
			func(s *scene) { s.line(trigger.StateClaimed, due(time.Minute)) }, []string{"49 waiting info"}, 49, 49, 49,
		},
		"they are new": {
			func(s *scene) { s.ago = s.Mem.Now().Add(time.Minute); s.line(trigger.StatePending) }, nil, 49, 50, 50,
		},
		"their timers have just ended": {
			func(s *scene) {
				s.ago = s.Mem.Now().Add(time.Minute)
				s.line(trigger.StatePending)
				s.launch(trigger.StateWaiting, because(trigger.ReasonOrder), func(e *trigger.Effect) {
					e.CreatedAt = s.ago.Add(-time.Hour)
					e.DueAt = s.ago
				})
			}, nil, 50, 51, 51,
		},
		"the bot is paused": {
			func(s *scene) {
				s.pause(trigger.Pause{TenantID: "acme", BotID: servertest.BotID, By: "ops"})
				s.line(trigger.StatePending)
			}, []string{"0 paused info"}, 49, 50, 50,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := t.Context()
			s := (&situation{arrange: c.arrange}).play(t)
			var report ops.HealthReport
			require.NoError(t, json.Unmarshal([]byte(s.get(t, s.token(t, ""), "/v1/status").Body), &report))
			var troubles []string
			for _, trouble := range report.Troubles {
				troubles = append(troubles, fmt.Sprint(trouble.Count, " ", trouble.Kind, " ", trouble.Severity))
			}
			require.Equal(t, c.troubles, troubles)
			require.InDelta(t, c.ordered, s.scraped(t).samples[`triggerd_fleet_effects{state="ordered"}`], 0)

			overview, err := ops.ReadOverview(ctx, s.Mem, "acme")
			require.NoError(t, err)
			require.Equal(t, c.waiting, overview.Waiting.N)
			bots, err := ops.ReadBotHealth(ctx, s.Mem, "acme", []trigger.Bot{{TenantID: "acme", ID: servertest.BotID}})
			require.NoError(t, err)
			require.Equal(t, c.ofBot, bots[0].Waiting.N)
		})
	}
}
