package manycards

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The conformance suite lacks these tests, because a store that was written for an earlier release must still pass it.
func onBothStores(t *testing.T, test func(*testing.T, trigger.Store)) {
	t.Helper()
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		test(t, boardmem.New())
	})
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		test(t, testdb.Store(t))
	})
}

// insert stores a row that is due after those with lower numbers.
func insert(t *testing.T, store trigger.Store, n int64, lane string, state trigger.State, bulk bool) {
	t.Helper()
	at := store.Now().Add(time.Duration(n)*time.Minute - time.Hour)
	_, err := store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID(tenant, n), "s"), TenantID: tenant, EventSeq: n, Lane: lane, State: state, Bulk: bulk,
		NotBefore: at, CreatedAt: at, UpdatedAt: at,
	}})
	require.NoError(t, err)
}

func numbers(found []trigger.Effect) (list []int64) {
	for i := range found {
		list = append(list, found[i].EventSeq)
	}
	return list
}

func TestW31_AClaimPassesBulkRows(t *testing.T) {
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		for n := range int64(7) {
			insert(t, store, n+1, "bot:b", trigger.StatePending, n < 4)
		}
		claim := func(p trigger.ClaimParams) []int64 {
			p.TenantID = tenant
			p.Lane = "bot:b"
			p.ClaimID = uuid.NewString()
			p.Now = store.Now()
			p.LeaseEnd = p.Now.Add(time.Hour)
			p.Limit = 1
			claimed, err := store.EffectClaim(t.Context(), p)
			require.NoError(t, err)
			return numbers(claimed)
		}
		require.Equal(t, []int64{5}, claim(trigger.ClaimParams{BulkLast: true}))
		require.Equal(t, []int64{1}, claim(trigger.ClaimParams{}))
		require.Equal(t, []int64{6}, claim(trigger.ClaimParams{BulkLast: true, Slot: trigger.SlotID(tenant, "b", 1)}))
		require.Equal(t, []int64{7}, claim(trigger.ClaimParams{NoBulk: true}))
		require.Empty(t, claim(trigger.ClaimParams{NoBulk: true}))
		require.Equal(t, []int64{2}, claim(trigger.ClaimParams{BulkLast: true}))
	})
}

func TestW31_RowsAreListedByTheirLanes(t *testing.T) {
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		insert(t, store, 1, "bulk:actions:h:a", trigger.StatePending, true)
		insert(t, store, 2, "bulk:actions:h:a", trigger.StateClaimed, true)
		insert(t, store, 3, "bulk:actions:h:b", trigger.StateClaimed, true)
		insert(t, store, 4, "bulk:actions:h:b", trigger.StateDone, true)
		insert(t, store, 5, "bulk:actions:h2:a", trigger.StateClaimed, true)
		list := func(state trigger.State, limit int) []int64 {
			found, err := store.EffectList(t.Context(), trigger.EffectQuery{
				TenantID: tenant, EffectFilter: trigger.EffectFilter{State: state}, LanePrefix: "bulk:actions:h:", Limit: limit,
			})
			require.NoError(t, err)
			return numbers(found)
		}
		require.ElementsMatch(t, []int64{1, 2, 3}, list("", 10))
		require.ElementsMatch(t, []int64{2, 3}, list(trigger.StateClaimed, 2))
		require.Len(t, list("", 2), 2)

		counted, err := store.FleetCount(t.Context(), store.Now(), nil, 100)
		require.NoError(t, err)
		require.Zero(t, counted.OldestReadySeconds, "bulk work raises no alert")
	})
}
