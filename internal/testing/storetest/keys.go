package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestKeysFindTheirRows covers a card's change that has left the log, one that is in it, and other events.
func (b *suite) TestKeysFindTheirRows(t *testing.T) {
	keyed := func(seq int, eid string) trigger.Effect {
		row := effect(seq, "bot:bot1", b.store.Now())
		row.Event = trigger.Event{TenantID: tenant, Seq: int64(seq), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: eid, Kind: tracker.KindEdited}}
		row.Key = row.NewKey()
		return row
	}
	rows := []trigger.Effect{keyed(1, tracker.NewBoardEID()), keyed(2, tracker.NewBoardEID()), keyed(3, "custom:tick"), keyed(4, "alert:tick")}
	b.materialize(t, rows...)
	require.NoError(t, b.store.EventInsertMany(t.Context(), tenant, []trigger.Event{rows[1].Event}))
	for _, row := range rows {
		id, err := trigger.ResolveEffectID(t.Context(), b.store, tenant, row.Key+"#2")
		require.NoError(t, err)
		require.Equal(t, row.ID, id)
	}
	for _, other := range []trigger.Effect{keyed(1, tracker.NewBoardEID()), keyed(3, "custom:tock")} {
		_, err := trigger.ResolveEffectID(t.Context(), b.store, tenant, other.Key)
		require.ErrorIs(t, err, tracker.ErrNotFound)
	}
}

// TestLiveRowsAreListed covers EffectQuery.Live.
func (b *suite) TestLiveRowsAreListed(t *testing.T) {
	var rows []trigger.Effect
	for i, state := range []trigger.State{trigger.StatePending, trigger.StateClaimed, trigger.StateWaiting, trigger.StateHeld, trigger.StateDone} {
		row := effect(i+1, "bot:bot"+string(state), b.store.Now())
		row.State = state
		rows = append(rows, row)
	}
	b.materialize(t, rows...)
	found, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Live: true, Limit: 10})
	require.NoError(t, err)
	require.Len(t, found, 2)
	require.ElementsMatch(t, []string{rows[0].ID, rows[1].ID}, []string{found[0].ID, found[1].ID})
}

// TestRowsOfSeveralSubscriptionsAreGrouped covers EffectQuery.SubscriptionIDs.
func (b *suite) TestRowsOfSeveralSubscriptionsAreGrouped(t *testing.T) {
	var rows []trigger.Effect
	for i, id := range []string{"b", "a", "c", "b", "a"} {
		row := effect(i+1, "bot:bot1", b.store.Now())
		row.SubscriptionID = id
		rows = append(rows, row)
	}
	b.materialize(t, rows...)
	found, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, SubscriptionIDs: []string{"a", "b"}, Newest: true, Limit: 3})
	require.NoError(t, err)
	require.Len(t, found, 3)
	require.Equal(t, []string{rows[3].ID, rows[0].ID, rows[4].ID}, []string{found[0].ID, found[1].ID, found[2].ID})
}
