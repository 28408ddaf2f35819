package outbox

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
)

// ask requests bytes in the background. The channel has the hold once it is granted.
func ask(b *budget, tenantID string, bytes int) chan *hold {
	granted := make(chan *hold, 1)
	go func() { granted <- b.take(context.Background(), tenantID, bytes) }()
	synctest.Wait()
	return granted
}

func release(granted chan *hold) {
	(<-granted).release()
	synctest.Wait()
}

func TestBudget_LimitsEachTenantAndAllTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(limit{total: 10, tenant: 4})
		first := ask(b, "a", 3)
		oversized := ask(b, "a", 100)
		behind := ask(b, "a", 1)
		require.Empty(t, oversized)
		require.Empty(t, behind, "a small request does not pass a large one")

		other := ask(b, "b", 4)
		require.Len(t, other, 1, "a tenant at its limit delays no other")
		third := ask(b, "c", 4)
		require.Empty(t, third, "the total is reached")
		shrunk := <-other
		shrunk.shrink(3)
		release(third)
		shrunk.release()

		release(first)
		require.Empty(t, behind)
		release(oversized)
		release(behind)
		require.Zero(t, b.held)
		require.Empty(t, b.byTenant)
	})
}

func TestBudget_TenantsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(limit{total: 4, tenant: 4})
		holder := ask(b, "a", 4)
		first := ask(b, "b", 4)
		second := ask(b, "b", 4)
		late := ask(b, "c", 4)
		release(holder)
		release(first)
		require.Empty(t, second)
		release(late)
		release(second)
	})
}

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
