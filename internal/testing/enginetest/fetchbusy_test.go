package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A launch whose card has a run would be handed back, and the fetch would lose its turn.
func TestFetch_ClaimsNothingOfACardThatRuns(t *testing.T) {
	virtual(t, nil, func(t *testing.T, r *replica) {
		r.reporting(t, "bot", pulls)
		r.subscribe(t, tenant, "s1", "bot", "bug")
		r.subscribe(t, tenant, "s2", "bot", "bug")
		r.startAll(t)
		r.card(t, tenant, "c1", "bug")
		pass(time.Second)
		require.Len(t, r.fetch(t, "one", "first"), 1)
		require.Empty(t, r.fetch(t, "two", "second"))
		require.Empty(t, r.rows(t, tenant)[1].ClaimID)
	})
}
