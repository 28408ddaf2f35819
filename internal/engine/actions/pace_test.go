package actions

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPace_ChargesARepeatedBatchOnce(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, time.January, 4, 9, 0, 0, 0, time.UTC)
	var pace Pace
	firstDue := func(tenantID string, cursor int64) time.Duration {
		return pace.reserve(&trigger.Head{TenantID: tenantID, Cursor: cursor}, time.Minute, now).Sub(now)
	}
	require.Equal(t, -actionBurst, firstDue("acme", 0))
	require.Equal(t, time.Minute-actionBurst, firstDue("acme", 10))
	require.Equal(t, time.Minute-actionBurst, firstDue("acme", 10))
	require.Equal(t, 2*time.Minute-actionBurst, firstDue("acme", 20))
	require.Equal(t, -actionBurst, firstDue("other", 20))
}
