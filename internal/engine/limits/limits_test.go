package limits

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// botWith returns a bot with a budget of one dollar, and with that many slots.
func botWith(slots int) *trigger.Bot {
	return &trigger.Bot{BotSpec: trigger.BotSpec{Reports: slots > 0, RunningMax: slots, DailyBudget: trigger.Budget{Cost: 1}}}
}

func TestCapacity(t *testing.T) {
	t.Parallel()
	reached := Snapshot{Bot: botWith(2), Spent: &trigger.RunUsage{Cost: new(1.0)}, PerDay: 5, UsedToday: 6}
	exempt := Launch{Begun: true, Counted: true, HasSlot: true}
	for name, c := range map[string]struct {
		snapshot Snapshot
		launch   Launch
		n        int
		cause    waitcause.Code
		limit    string
	}{
		"no limit":             {snapshot: Snapshot{Bot: botWith(0)}, n: Unlimited},
		"few slots":            {snapshot: Snapshot{Bot: botWith(4), FreeSlots: 2, PerDay: 5}, n: 2},
		"little left today":    {snapshot: Snapshot{Bot: botWith(4), FreeSlots: 2, PerDay: 5, UsedToday: 4}, n: 1},
		"a pause exempts none": {snapshot: Snapshot{Bot: botWith(0), Pause: waitcause.BotPaused}, launch: exempt, cause: waitcause.BotPaused},
		"new":                  {snapshot: reached, cause: waitcause.Budget},
		"begun":                {snapshot: reached, launch: Launch{Begun: true}, cause: waitcause.BotFull, limit: "2"},
		"begun, with a slot":   {snapshot: reached, launch: Launch{Begun: true, HasSlot: true}, cause: waitcause.DailyLimit, limit: "5"},
		"exempt":               {snapshot: reached, launch: exempt, n: Unlimited},
	} {
		capacity := c.snapshot.Capacity(c.launch)
		require.Equal(t, c.n, capacity.N, name)
		require.Equal(t, c.cause, capacity.Cause, name)
		require.Equal(t, c.limit, capacity.Limit, name)
	}
}
