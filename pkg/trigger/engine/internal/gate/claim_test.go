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
