package storetest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// lanesLate returns what LanesLate does, by tenant and lane.
func (b *suite) lanesLate(t *testing.T) []trigger.LaneMark {
	t.Helper()
	marks, err := b.store.LanesLate(t.Context())
	require.NoError(t, err)
	slices.SortFunc(marks, func(a, b trigger.LaneMark) int {
		return cmp.Or(cmp.Compare(a.TenantID, b.TenantID), cmp.Compare(a.Lane, b.Lane))
	})
	return marks
}

func (b *suite) mark(t *testing.T, marks ...trigger.LaneMark) {
	t.Helper()
	require.NoError(t, b.store.LaneMarkMany(t.Context(), marks))
}

func (b *suite) TestLanes_LateOnesAreFoundFromTheRows(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	at := func(s int) time.Time { return now.Add(time.Duration(s) * time.Second) }
	n := 0
	row := func(lane string, due time.Time, with ...func(*trigger.Effect)) {
		n++
		r := effect(n, lane, due)
		for _, f := range with {
			f(&r)
		}
		b.materialize(t, r)
	}
	claimed := func(r *trigger.Effect) { r.State, r.ClaimID = trigger.StateClaimed, uuid.NewString() }
	kind := func(k trigger.EffectKind) func(*trigger.Effect) { return func(r *trigger.Effect) { r.Kind = k } }
	mark := func(lane string, due time.Time) trigger.LaneMark {
		return trigger.LaneMark{TenantID: tenant, Lane: lane, Due: due}
	}
	require.Empty(t, b.lanesLate(t))

	// Lanes that are in order.
	row("in-order", at(10))
	row("in-order", at(20), claimed)
	b.mark(t, mark("in-order", at(10)))
	row("early", at(10))
	b.mark(t, mark("early", at(-10)))
	row("unknown", at(-10), kind("teleport"))
	row("unknown", at(-10), kind("teleport"), claimed)
	for _, state := range trigger.States() {
		if !state.Live() {
			row("over", at(-10), func(r *trigger.Effect) { r.State = state })
		}
	}
	b.mark(t, mark("no-rows", at(10)))
	require.Empty(t, b.lanesLate(t))

	row("a-absent", at(20))
	row("a-absent", at(5))
	row("a-absent", at(30), claimed)
	row("b-not-due", at(7), claimed)
	row("b-not-due", at(9))
	b.mark(t, mark("b-not-due", at(-100)))
	lanes, err := b.store.LanesDue(ctx, at(-50), 10)
	require.NoError(t, err)
	require.Len(t, lanes, 1)
	ok, err := b.store.LaneReschedule(ctx, lanes[0], time.Time{})
	require.NoError(t, err)
	require.True(t, ok)
	row("c-later", at(8))
	row("c-later", at(9), claimed)
	b.mark(t, mark("c-later", at(8).Add(time.Millisecond)))
	row("d-later-claimed", at(8), claimed)
	for range 8 {
		row("d-later-claimed", at(9))
	}
	b.mark(t, mark("d-later-claimed", at(9)))
	row("e-absent-kind", at(8), kind(""))
	row("f-projection", at(8), kind(trigger.KindProjection))
	row(trigger.LaneEvents, at(8), kind(trigger.KindEvent))
	row("g-mixed", at(1), kind("teleport"))
	row("g-mixed", at(8))
	want := []trigger.LaneMark{
		mark("a-absent", at(5)), mark("b-not-due", at(7)), mark("c-later", at(8)), mark("d-later-claimed", at(8)),
		mark("e-absent-kind", at(8)), mark(trigger.LaneEvents, at(8)), mark("f-projection", at(8)), mark("g-mixed", at(8)),
	}
	require.Equal(t, want, b.lanesLate(t))
	require.Equal(t, want, b.lanesLate(t), "it marks nothing itself")
	b.mark(t, want...)
	require.Empty(t, b.lanesLate(t), "that is all they lacked")
}

func (b *suite) TestLanes_LateOfSeveralTenants(t *testing.T) {
	now := b.store.Now()
	var want []trigger.LaneMark
	for i, tn := range []string{"acme", "acme-two", "zeta"} {
		for j, ln := range []string{"bot:a", "bot:b"} {
			row := effect(j+1, ln, now.Add(time.Duration(i)*time.Second))
			row.TenantID, row.ID = tn, fmt.Sprintf("%s/%012d|s1", tn, j+1)
			_, err := b.store.EffectMaterialize(t.Context(), tn, []trigger.Effect{row})
			require.NoError(t, err)
			m := trigger.LaneMark{TenantID: tn, Lane: ln, Due: row.NotBefore}
			if tn == "acme-two" && ln == "bot:a" {
				b.mark(t, m) // the others' lanes of this name are not it
			} else {
				want = append(want, m)
			}
		}
	}
	require.Equal(t, want, b.lanesLate(t))
}

func (b *suite) TestLanes_LateAmongMoreThanAThousand(t *testing.T) {
	now := b.store.Now()
	const lanes = 2050 // of which a store may look up a thousand at a time
	rows := make([]trigger.Effect, lanes)
	var marks, want []trigger.LaneMark
	for i := range rows {
		rows[i] = effect(i+1, fmt.Sprintf("bot:%04d", i), now)
		m := trigger.LaneMark{TenantID: tenant, Lane: rows[i].Lane, Due: now}
		if i%8 == 0 { // each look-up has lanes of both kinds
			marks = append(marks, m)
		} else {
			want = append(want, m)
		}
	}
	for page := range slices.Chunk(rows, 250) {
		b.materialize(t, page...)
	}
	b.mark(t, marks...)
	require.Equal(t, want, b.lanesLate(t))
}

func (b *suite) TestLanes_DueTimeAndVersion(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	mark := func(lane string, at time.Time) {
		require.NoError(t, b.store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenant, Lane: lane, Due: at}}))
	}
	due := func() (out []string) {
		lanes, err := b.store.LanesDue(ctx, now, 10)
		require.NoError(t, err)
		for _, l := range lanes {
			out = append(out, l.Lane)
		}
		return out
	}
	require.NoError(t, b.store.LaneMarkMany(ctx, nil))
	mark("a", now.Add(-time.Second))
	mark("b", now.Add(-time.Minute))
	mark("c", now.Add(time.Minute))
	require.Equal(t, []string{"b", "a"}, due(), "longest due first")
	lanes, err := b.store.LanesDue(ctx, now, 1)
	require.NoError(t, err)
	require.Len(t, lanes, 1)

	mark("c", now)
	require.Equal(t, []string{"b", "a", "c"}, due(), "a mark brings forward")
	mark("c", now.Add(time.Hour))
	require.Len(t, due(), 3, "and never back")

	lanes, err = b.store.LanesDue(ctx, now, 10)
	require.NoError(t, err)
	mark("a", now)
	ok, err := b.store.LaneReschedule(ctx, lanes[1], time.Time{})
	require.NoError(t, err)
	require.False(t, ok, "a mark since the lane was read wins")
	ok, err = b.store.LaneReschedule(ctx, lanes[0], now.Add(time.Hour))
	require.NoError(t, err)
	require.True(t, ok)
	ok, err = b.store.LaneReschedule(ctx, lanes[2], time.Time{})
	require.NoError(t, err)
	require.True(t, ok)
	require.Equal(t, []string{"a"}, due())
	ok, err = b.store.LaneReschedule(ctx, lanes[2], time.Time{})
	require.NoError(t, err)
	require.False(t, ok, "it is not there any more")
	mark("c", now)
	require.Len(t, due(), 2, "a cleared lane can be marked again")
	ok, err = b.store.LaneReschedule(ctx, lanes[2], time.Time{})
	require.NoError(t, err)
	require.False(t, ok, "the new mark is not the one that was read")

	// Many upserts of new lanes at once.
	var wg sync.WaitGroup
	for range 6 {
		wg.Go(func() {
			for i := range 5 {
				if err := b.store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: tenant, Lane: fmt.Sprint("new", i), Due: now}}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	lanes, err = b.store.LanesDue(ctx, now, 100)
	require.NoError(t, err)
	n := 0
	for _, l := range lanes {
		if strings.HasPrefix(l.Lane, "new") {
			n++
		}
	}
	require.Equal(t, 5, n)
}
