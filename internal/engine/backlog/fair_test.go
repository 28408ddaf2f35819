package backlog

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const tenant = "acme"

var writesLane = bulkwork.Lane{Kind: bulkwork.Writes, HookID: "h"}

func actionsLane(name string) bulkwork.Lane {
	return bulkwork.Lane{Kind: bulkwork.Actions, HookID: "h", SubscriptionID: name}
}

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

// insert stores an old pending row of a trigger, which is due after those with lower numbers.
func insert(t *testing.T, store trigger.Store, n int, lane bulkwork.Lane, by, cardID string) trigger.Effect {
	t.Helper()
	at := store.Now().Add(time.Duration(n)*time.Minute - time.Hour)
	row := trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(tenant, int64(n)), by), TenantID: tenant, EventSeq: int64(n), CardID: cardID, Lane: lane.Name(),
		State: trigger.StatePending, NotBefore: at, CreatedAt: at, UpdatedAt: at,
	}
	row.Event.Actor.ID = by
	_, err := store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{row})
	require.NoError(t, err)
	return row
}

func TestW31_ASweepLeavesRoomForALoneTimer(t *testing.T) {
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		for _, name := range []string{"sweep", "lone"} {
			sub := &trigger.Subscription{TenantID: tenant, ID: name, Revision: 1}
			sub.Do = &trigger.CardAction{Comment: "Hello"}
			require.NoError(t, store.Subscriptions().Save(t.Context(), sub))
		}
		writes := []trigger.Effect{insert(t, store, 1, writesLane, "sweep", "a")}
		roomOf := func(name string) int {
			room, err := leaveRoom(t.Context(), store, actionsLane(name), writes, 1)
			require.NoError(t, err)
			return room
		}
		insert(t, store, 2, actionsLane("sweep"), "sweep", "b")
		require.Equal(t, 1, roomOf("sweep"))
		insert(t, store, 3, actionsLane("lone"), "lone", "c")
		require.Equal(t, 0, roomOf("sweep"))
		require.Equal(t, 1, roomOf("lone"))
	})
}

func TestW31_ALoneWritePassesThoseOfOtherIssues(t *testing.T) {
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		writes := []struct{ by, card string }{{"sweep", "a"}, {"sweep", "b"}, {"sweep", "c"}, {"react", "c"}, {"lone", "d"}, {"other", "e"}}
		for i, write := range writes {
			insert(t, store, i+1, writesLane, write.by, write.card)
		}
		var order []int64
		for i := range writes {
			now := store.Now()
			claimed, err := store.EffectClaim(t.Context(), trigger.ClaimParams{
				TenantID: tenant, Lane: writesLane.Name(), ClaimID: strconv.Itoa(i), Now: now, LeaseEnd: now.Add(time.Hour), Limit: 1,
			})
			require.NoError(t, err)
			require.NoError(t, AdvanceLoneWrite(t.Context(), store, &claimed[0]))
			order = append(order, claimed[0].EventSeq)
		}
		require.Equal(t, []int64{1, 5, 2, 6, 3, 4}, order)
	})
}
