package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The open breaker lets few other claims pass. Busy retries would take those from the untried launches and the other retries.
func TestW35_OnlyAProbeTakesABusyRetryForUntried(t *testing.T) {
	t.Parallel()
	retry := &trigger.Effect{Attempts: 1, Busy: trigger.BusyStreak{Count: 1}}

	probe := newClaim(Admission{probe: true}, trigger.ClaimParams{}).next(false)
	require.True(t, probe.Selects(retry))

	ordinary := newClaim(Admission{}, trigger.ClaimParams{})
	ordinary.untriedFirst = true
	first := ordinary.next(false)
	require.False(t, first.Selects(retry))
}

// Untried rows go newest first, and a row that got 429 counts as untried. Only a command without Untried reaches the oldest rows.
func TestW35_ABusyBotsClaimsTakeTurnsInTheirOrder(t *testing.T) {
	t.Parallel()
	type command struct{ untried, noBusy bool }
	newestNotRejected := command{untried: true, noBusy: true}
	newest := command{untried: true}
	oldest := command{}

	for turn, want := range map[int][]command{
		0:         {newestNotRejected, newest, oldest},
		1:         {newestNotRejected, oldest},
		2:         {newestNotRejected, newest, oldest},
		passedMax: {oldest},
	} {
		c := newClaim(Admission{}, trigger.ClaimParams{Limit: 1})
		c.untriedFirst = true
		c.takeBusyTurn(turn)

		var got []command
		for !c.done {
			next := c.next(false)
			got = append(got, command{untried: next.Untried, noBusy: next.NoBusy})
			c.add(next, nil, nil)
		}
		require.Equal(t, want, got, "turn %d", turn)
	}
}
