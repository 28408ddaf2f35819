package cache

import (
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// The map agrees with a plain one from which the evicted entries are removed, and evicts only when it is full.
func TestMap_IsBounded(t *testing.T) {
	t.Parallel()
	for _, limit := range []int{1, 2, 10} {
		var m Map[int, *int]
		want := map[int]*int{}
		random := rand.New(rand.NewPCG(1, uint64(limit)))
		for range 2000 {
			key := random.IntN(3 * limit)
			switch random.IntN(4) {
			case 0:
				m.Delete(key)
				delete(want, key)
			case 1:
				got, ok := m.Get(key)
				require.Equal(t, want[key] != nil, ok)
				require.Same(t, want[key], got)
			default:
				evicted := m.Put(key, &key, limit)
				require.Equal(t, want[key] == nil && len(want) == limit, evicted != nil)
				if evicted != nil {
					require.Same(t, want[*evicted], evicted)
					delete(want, *evicted)
				}
				want[key] = &key
			}
			require.Len(t, m.index, len(want))
			require.Equal(t, len(want), m.Len())
		}
	}
}

func TestMap_KeepsUsedAndNewEntries(t *testing.T) {
	t.Parallel()
	const limit, hot = 10, -1
	var m Map[int, bool]
	for key := range 100 {
		m.Put(key, true, limit)
		if key == limit/2 {
			m.Put(hot, true, limit)
		}
		if key >= limit/2 {
			_, ok := m.Get(hot)
			require.True(t, ok, "after key %d", key)
			require.Contains(t, m.index, key-limit/2)
		}
	}
}

func TestMap_UpdateIsAtomic(t *testing.T) {
	t.Parallel()
	var m Map[string, int]
	m.Put("evicted", 5, 1)
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			for range 1000 {
				m.Update("count", 1, func(n int) int { return n + 1 })
			}
		})
	}
	group.Wait()
	count, _ := m.Get("count")
	require.Equal(t, 8000, count)
}

func TestMap_GetOrCreateCreatesOnce(t *testing.T) {
	t.Parallel()
	var m Map[string, int]
	require.Equal(t, 0, m.GetOrCreate("a", 1, func() int { return 0 }))
	require.Equal(t, 0, m.GetOrCreate("a", 1, func() int { return 1 }))
	require.Equal(t, 2, m.GetOrCreate("b", 1, func() int { return 2 }))
	require.Equal(t, 1, m.Len())
}

func TestMap_DoesNotAllocateWhenFull(t *testing.T) {
	const limit = 100
	var m Map[int, int]
	key := 0
	use := func() {
		key++
		m.Put(key, key, limit)
		m.Update(key, limit, func(n int) int { return n + key })
		m.Get(key)
		m.GetOrCreate(key, limit, func() int { return key })
	}
	for range limit {
		use()
	}
	require.Zero(t, testing.AllocsPerRun(1000, use))
}
