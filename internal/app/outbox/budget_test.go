package outbox

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
)

func TestBudget_ATenantGetsAtMostAQuarter(t *testing.T) {
	var sum limit
	for _, l := range append(slices.Repeat([]limit{changeReadLimit}, 6), eventPageLimit, largeChangeLimit, cardLimit) {
		sum.total += l.total
		sum.tenant += l.tenant
	}
	require.Equal(t, 112*mib, sum.total, "as documented")
	require.LessOrEqual(t, 4*sum.tenant, sum.total)
	require.LessOrEqual(t, 100*cardoutbox.UnitBytes+cardoutbox.InlineMax, changeReadLimit.tenant, "a page counts in full")
}
