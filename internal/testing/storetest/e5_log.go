package storetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestEventListByCard(t *testing.T) {
	ctx := t.Context()
	var events []trigger.Event
	// Far apart, in the window, and at its ends.
	seqs := []int64{1, 2, 3, 900, 4000, 4001, 5000, 9000, 9999, 10_000}
	for _, seq := range seqs {
		e := b.late(seq)
		e.CardID = "c1"
		events = append(events, e)
	}
	other := b.late(9998)
	other.CardID = "c2"
	require.NoError(t, b.store.EventInsertMany(ctx, tenant, append(events, other)))
	foreign := b.late(9997)
	foreign.TenantID, foreign.CardID = "other", "c1"
	require.NoError(t, b.store.EventInsertMany(ctx, "other", []trigger.Event{foreign}))
	slices.Reverse(seqs)
	for _, before := range []int64{0, 1, 2, 3, 901, 4001, 9000, 10_000, 10_001, 1 << 40} {
		for _, limit := range []int{1, 3, 100} {
			got, err := b.store.EventListByCard(ctx, tenant, "c1", before, limit)
			require.NoError(t, err)
			var want, have []int64
			for _, seq := range seqs {
				if seq < before && len(want) < limit {
					want = append(want, seq)
				}
			}
			for _, e := range got {
				have = append(have, e.Seq)
				require.Equal(t, "c1", e.CardID)
				require.NotNil(t, e.After)
			}
			require.Equal(t, want, have, "before %d, %d", before, limit)
		}
	}
}

func (b *suite) TestE5_SeqAndEIDAreUnique(t *testing.T) {
	ctx := t.Context()
	first, err := b.allocate(ctx, tenant, 3)
	require.NoError(t, err)
	require.EqualValues(t, 1, first)
	event := func(seq int64, eid string) trigger.Event {
		return trigger.Event{TenantID: tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{EID: eid, Kind: tracker.KindEdited}}
	}
	require.NoError(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{event(1, "board:a")}))
	require.ErrorIs(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{event(1, "board:b")}), trigger.ErrEventExists)
	require.ErrorIs(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{event(2, "board:a")}), trigger.ErrEventExists)
	// An ordered insert stops at the first that is there.
	require.ErrorIs(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{event(2, "board:c"), event(1, "board:d"), event(3, "board:e")}), trigger.ErrEventExists)
	require.NoError(t, b.store.EventFillVoids(ctx, tenant, []int64{1, 2, 3}))
	events := b.events(t)
	require.Len(t, events, 3)
	require.Equal(t, "void:3", events[2].EID)
	seqs, err := b.store.EventSeqsByEID(ctx, tenant, []string{"board:a", "board:e", "void:3"})
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"board:a": 1, "void:3": 3}, seqs)
	require.Equal(t, "acme/000000000003", events[2].ID())
	// The same ids in another tenant are others.
	require.NoError(t, b.store.EventInsertMany(ctx, "other", []trigger.Event{func() trigger.Event {
		e := event(1, "board:a")
		e.TenantID = "other"
		return e
	}()}))
}

func (b *suite) TestEventRefs(t *testing.T) {
	ctx := t.Context()
	began := b.store.Now().Add(-time.Second)
	for _, seq := range []int64{7, 2, 4, 10_000} {
		require.NoError(t, b.store.EventInsertMany(ctx, tenant, []trigger.Event{b.late(seq)}))
	}
	foreign := b.late(3)
	foreign.TenantID = "other"
	require.NoError(t, b.store.EventInsertMany(ctx, "other", []trigger.Event{foreign}))
	seqs := func(after, upTo int64, limit int) (out []int64) {
		refs, err := b.store.EventRefs(ctx, tenant, after, upTo, limit)
		require.NoError(t, err)
		for _, ref := range refs {
			require.Equal(t, b.late(ref.Seq).EID, ref.EID)
			require.True(t, ref.LoggedAt.After(began))
			out = append(out, ref.Seq)
		}
		return out
	}
	require.Equal(t, []int64{2, 4, 7, 10_000}, seqs(0, 10_000, 10))
	require.Equal(t, []int64{4, 7}, seqs(2, 9999, 10))
	require.Equal(t, []int64{2, 4}, seqs(0, 10_000, 2))
	require.Empty(t, seqs(7, 9999, 10))

	require.NoError(t, b.store.EventRemoveMany(ctx, tenant, []int64{2, 3, 7}))
	require.Equal(t, []int64{4, 10_000}, seqs(0, 10_000, 10))
	others, err := b.store.EventRefs(ctx, "other", 0, 10, 10)
	require.NoError(t, err)
	require.Len(t, others, 1)
}

func (b *suite) events(t *testing.T) []trigger.Event {
	t.Helper()
	events, err := b.store.EventList(t.Context(), tenant, 0, 1_000_000)
	require.NoError(t, err)
	return events
}

// late is the original that comes to a hole after all.
func (b *suite) late(seq int64) trigger.Event {
	snap := &tracker.Snapshot{BoardID: "b1", ColumnID: "open", Labels: []string{"bug"}}
	return trigger.Event{TenantID: tenant, Seq: seq, Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
		EID: fmt.Sprint("board:late", seq), Kind: tracker.KindCreated, CardID: "late", BoardID: "b1", Actor: human, After: snap,
	}}
}
