package waitcause

import (
	"testing"

	"github.com/stretchr/testify/require"
)

type slots int

func (s slots) MaxRunning() int { return int(s) }

func TestRoom(t *testing.T) {
	t.Parallel()
	reached := Limits{Bot: slots(2), OverBudget: true, PerDay: 5, UsedToday: 6}
	exempt := Launch{Begun: true, Counted: true, HasSlot: true}
	for name, c := range map[string]struct {
		limits Limits
		launch Launch
		n      int
		cause  Code
		limit  string
	}{
		"no limit":             {limits: Limits{Bot: slots(0)}, n: Unlimited},
		"few slots":            {limits: Limits{Bot: slots(4), FreeSlots: 2, PerDay: 5}, n: 2},
		"little left today":    {limits: Limits{Bot: slots(4), FreeSlots: 2, PerDay: 5, UsedToday: 4}, n: 1},
		"a pause exempts none": {limits: Limits{Bot: slots(0), Pause: BotPaused}, launch: exempt, cause: BotPaused},
		"new":                  {limits: reached, cause: Budget},
		"begun":                {limits: reached, launch: Launch{Begun: true}, cause: BotFull, limit: "2"},
		"begun, with a slot":   {limits: reached, launch: Launch{Begun: true, HasSlot: true}, cause: DailyLimit, limit: "5"},
		"exempt":               {limits: reached, launch: exempt, n: Unlimited},
	} {
		room := c.limits.Room(c.launch)
		require.Equal(t, c.n, room.N, name)
		require.Equal(t, c.cause, room.Cause, name)
		require.Equal(t, c.limit, room.Limit, name)
	}
}
