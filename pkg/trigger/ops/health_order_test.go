package ops

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheTenantWithMostFailuresIsFirst(t *testing.T) {
	t.Parallel()
	oneCause := Trouble{Kind: TroubleFailed, Tenant: "acme", Count: 3}
	timeouts := Trouble{Kind: TroubleFailed, Tenant: "zeta", Count: 2, Cause: "timeout"}
	unknown := Trouble{Kind: TroubleFailed, Tenant: "zeta", Count: 2, Cause: "unknown"}
	troubles := []Trouble{oneCause, timeouts, unknown}
	sortTroubles(troubles)
	require.Equal(t, []Trouble{timeouts, unknown, oneCause}, troubles)
}
