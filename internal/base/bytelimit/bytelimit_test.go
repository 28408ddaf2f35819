package bytelimit

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSizeCountsEveryStoredText(t *testing.T) {
	t.Parallel()
	type part struct{ Text string }
	doc := struct {
		Pointer, Absent *part
		List            []part
		Map             map[string]string
		Raw             json.RawMessage
		Number, Zero    int
		At              time.Time
	}{Pointer: &part{"a"}, List: []part{{"bb"}, {}}, Map: map[string]string{"k": "ccc"}, Raw: json.RawMessage("1234"), Number: 1, At: time.Now()}
	require.Equal(t, 5*fieldBytes+len("a"+"bb"+"k"+"ccc"+"1234"), Size(&doc))
}

func TestPool(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool(100, 50)
		take := func(ctx context.Context, tenantID string, bytes int) chan *Hold {
			got := make(chan *Hold, 1)
			go func() { got <- pool.Take(ctx, tenantID, bytes) }()
			synctest.Wait()
			return got
		}
		first := <-take(t.Context(), "a", 1000)
		second := take(t.Context(), "a", 10)
		require.Empty(t, second, "a tenant holds at most half")
		other := <-take(t.Context(), "b", 30)

		ctx, cancel := context.WithCancel(t.Context())
		large := take(ctx, "c", 50)
		small := take(t.Context(), "d", 5)
		require.Empty(t, large, "the pool is full")
		require.Empty(t, small, "small calls don't starve a large one")
		cancel()
		require.Nil(t, <-large)
		(<-small).Release()

		first.Keep(40)
		(<-second).Release()
		first.Release()
		other.Release()
		require.Zero(t, pool.held)
		require.Empty(t, pool.tenants)
	})
}

// ask requests bytes in the background. The channel has the hold once it is granted.
func ask(b *Pool, tenantID string, bytes int) chan *Hold {
	granted := make(chan *Hold, 1)
	go func() { granted <- b.Await(context.Background(), tenantID, bytes) }()
	synctest.Wait()
	return granted
}

func release(granted chan *Hold) {
	(<-granted).Release()
	synctest.Wait()
}

func TestPool_LimitsEachTenantAndAllTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewPool(10, 4)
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
		shrunk.Keep(3)
		release(third)
		shrunk.Release()

		release(first)
		require.Empty(t, behind)
		release(oversized)
		release(behind)
		require.Zero(t, b.held)
		require.Empty(t, b.tenants)
	})
}

func TestPool_TenantsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewPool(4, 4)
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
