package storetest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestR3_BirthChangesNoRowThatIsThere(t *testing.T) {
	pending, theirs := effect(1, lane, b.store.Now()), b.born(2, "theirs", time.Minute)
	b.materialize(t, pending, theirs)
	was := b.rows(t)
	refs, err := b.store.EffectMaterialize(t.Context(), tenant,
		[]trigger.Effect{b.born(1, "ours", time.Hour), b.born(2, "ours", time.Hour), b.born(3, "ours", time.Hour)})
	require.NoError(t, err)
	claims := map[string]string{}
	for _, ref := range refs {
		claims[ref.ID] = ref.ClaimID
	}
	third := b.born(3, "", 0).ID
	require.Equal(t, map[string]string{pending.ID: "", theirs.ID: "theirs", third: "ours"}, claims)
	require.Equal(t, was, b.rows(t)[:2])
	require.Equal(t, "ours", b.row(t, third).ClaimID)
}

func (b *suite) TestR2_UnknownKindIsNeverDecided(t *testing.T) {
	now := b.store.Now()
	for i, state := range trigger.States() {
		row := inState(i+1, state, now)
		row.Kind = "teleport"
		b.materialize(t, row)
		before := b.row(t, row.ID)
		for _, action := range trigger.Actions() {
			_, err := trigger.Decide(t.Context(), b.store, b.decision(before, action))
			requireConflict(t, err)
		}
		require.Equal(t, before, b.row(t, row.ID))
	}
}

func (b *suite) TestR2_ProjectionsAndEventsAreKnown(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	var want []string
	for i, kind := range append(trigger.KnownKinds(), "teleport") {
		// One that is pending and one whose lease has run out.
		pending, claimed := effect(i+1, lane, now), effect(100+i, lane, now.Add(-time.Minute))
		pending.Kind, claimed.Kind = kind, kind
		claimed.State, claimed.ClaimID = trigger.StateClaimed, uuid.NewString()
		b.materialize(t, pending, claimed)
		if kind != "teleport" {
			want = append(want, pending.ID, claimed.ID)
		}
	}
	require.Contains(t, trigger.KnownKinds(), trigger.KindProjection)
	require.Contains(t, trigger.KnownKinds(), trigger.KindEvent)
	rows, err := b.store.EffectClaim(ctx, b.claimParams(lane, 100, time.Hour))
	require.NoError(t, err)
	var got []string
	for _, row := range rows {
		got = append(got, row.ID)
	}
	for {
		row := b.reclaim(t, time.Hour)
		if row == nil {
			break
		}
		got = append(got, row.ID)
	}
	require.ElementsMatch(t, want, got)
	for _, n := range []int{len(trigger.KnownKinds()) + 1, 100 + len(trigger.KnownKinds())} {
		row := b.row(t, effect(n, lane, now).ID)
		require.EqualValues(t, "teleport", row.Kind)
		require.Zero(t, row.Attempts, "left alone")
	}
}

const lane = "bot:bot1"

func (b *suite) TestR2_UnknownKindIsNeverClaimed(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	future, absent := effect(1, lane, now), effect(2, lane, now)
	future.Kind, absent.Kind = "teleport", ""
	b.materialize(t, future, absent)
	rows, err := b.store.EffectClaim(ctx, b.claimParams(lane, 10, time.Minute))
	require.NoError(t, err)
	require.Len(t, rows, 1, "an absent kind means launch, an unknown one is left alone")
	require.Equal(t, absent.ID, rows[0].ID)
	due, ok, err := b.store.EffectNextDue(ctx, tenant, lane)
	require.NoError(t, err)
	require.True(t, ok)
	require.True(t, due.After(now), "the unknown row does not keep its lane due")
	b.materialize(t, future)
	require.Equal(t, trigger.StatePending, b.row(t, future.ID).State)
	require.Equal(t, trigger.EffectKind("teleport"), b.row(t, future.ID).Kind)
}

func (b *suite) TestR3_MaterializingAgainChangesNothing(t *testing.T) {
	ctx := t.Context()
	row := effect(1, lane, b.store.Now())
	b.materialize(t, row)
	check := func(state trigger.State) {
		t.Helper()
		before := b.row(t, row.ID)
		require.Equal(t, state, before.State)
		again, other := row, effect(2, "bot:bot9", b.store.Now())
		again.Lane, again.BotID, again.State = "bot:bot9", "bot9", trigger.StatePending
		other.ID += string(state)
		refs, err := b.store.EffectMaterialize(ctx, tenant, []trigger.Effect{again, other})
		require.NoError(t, err)
		require.Len(t, refs, 2)
		require.Equal(t, before, b.row(t, row.ID))
		i := slices.IndexFunc(refs, func(r trigger.EffectRef) bool { return r.ID == row.ID })
		require.Equal(t, trigger.EffectRef{ID: row.ID, Lane: lane, State: state, NotBefore: before.NotBefore, ClaimID: before.ClaimID}, refs[i], "what the store holds")
	}
	check(trigger.StatePending)
	claimed := b.claimOne(t, lane, time.Minute)
	check(trigger.StateClaimed)
	require.True(t, b.settle(t, b.done(claimed)))
	check(trigger.StateDone)

	// Several replicas at once: each row once.
	var rows []trigger.Effect
	for i := range 20 {
		rows = append(rows, effect(100+i, "bot:race", b.store.Now()))
	}
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			refs, err := b.store.EffectMaterialize(ctx, tenant, rows)
			if err != nil || len(refs) != len(rows) {
				t.Errorf("%d refs, %v", len(refs), err)
			}
		})
	}
	wg.Wait()
	claims, err := b.store.EffectClaim(ctx, b.claimParams("bot:race", 100, time.Minute))
	require.NoError(t, err)
	require.Len(t, claims, 20)
}

// Otherwise a page full of such rows would hold up all others.
func (b *suite) TestR2_UnknownStateIsNotAnnounced(t *testing.T) {
	later, failed := effect(1, lane, b.store.Now()), effect(2, lane, b.store.Now())
	later.State, later.AnnounceAt = "postponed", b.store.Now()
	failed.State, failed.AnnounceAt = trigger.StateFailed, b.store.Now()
	b.materialize(t, later, failed)
	rows, err := b.store.EffectsUnannounced(t.Context(), b.store.Now(), 10)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	require.Equal(t, failed.ID, rows[0].ID)
}
