package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A launch whose card has a run would be handed back, and the fetch would lose its turn.
func TestFetch_ClaimsNothingOfACardThatRuns(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", Pulls)
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Subscribe(t, Tenant, "s2", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Second)
		require.Len(t, r.Fetch(t, "one", "first"), 1)
		require.Empty(t, r.Fetch(t, "two", "second"))
		require.Empty(t, r.Rows(t, Tenant)[1].ClaimID)
	})
}
