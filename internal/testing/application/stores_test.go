package application

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The conformance suite lacks this test, because a store that was written for an earlier release must still pass it.
func TestW39_TheStoresKnowAFeedsRows(t *testing.T) {
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		checkFeedRows(t, boardmem.New())
	})
	t.Run("MongoDB", func(t *testing.T) {
		t.Parallel()
		checkFeedRows(t, testdb.Store(t))
	})
}

func checkFeedRows(t *testing.T, store trigger.Store) {
	t.Helper()
	now := store.Now()
	row := func(seq int64, state trigger.State, ofFeed bool) trigger.Effect {
		return trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenant, seq), "s"), TenantID: tenant, EventSeq: seq, CardID: "c", Lane: "bot:app",
			State: state, Feed: ofFeed, NotBefore: now, CreatedAt: now, UpdatedAt: now,
		}
	}
	seqs := func(rows []trigger.Effect, err error) (list []int64) {
		require.NoError(t, err)
		for i := range rows {
			list = append(list, rows[i].EventSeq)
		}
		return list
	}
	_, err := store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{
		row(1, trigger.StatePending, false), row(2, trigger.StateFailed, true), row(3, trigger.StateDone, true), row(4, trigger.StatePending, true),
	})
	require.NoError(t, err)
	ofCard := trigger.EffectQuery{TenantID: tenant, CardIDs: []string{"c"}, Newest: true, Limit: 2}
	assert.Equal(t, []int64{2, 1}, seqs(store.EffectList(t.Context(), ofCard)))
	ofCard.WithFeed = true
	ofCard.Limit = 3
	assert.Equal(t, []int64{4, 3, 2}, seqs(store.EffectList(t.Context(), ofCard)))
	ofCard.States = []trigger.State{trigger.StatePending, trigger.StateFailed}
	assert.Equal(t, []int64{4, 2, 1}, seqs(store.EffectList(t.Context(), ofCard)))

	atDailyLimit := trigger.ClaimParams{
		TenantID: tenant, Lane: "bot:app", ClaimID: "one", Now: now, LeaseEnd: now.Add(time.Hour), Limit: 5, CountedOn: now.Format(time.DateOnly),
	}
	assert.Equal(t, []int64{4}, seqs(store.EffectClaim(t.Context(), atDailyLimit)))
}
