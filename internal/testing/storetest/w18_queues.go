package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) queueIndex(t *testing.T) trigger.QueueIndex {
	t.Helper()
	return b.store
}

func (b *suite) TestW18_ALineHasItsUnsentRows(t *testing.T) {
	index := b.queueIndex(t)
	var want []string
	for i, c := range []struct {
		key    string
		state  trigger.State
		reason trigger.Reason
		inLine bool
	}{
		{"s", trigger.StateDone, "", false},
		{"s", trigger.StateWaiting, trigger.ReasonOrder, true},
		{"s", trigger.StateFailed, trigger.ReasonPermanent, false},
		{"s", trigger.StateReconcile, "", true},
		{"s", trigger.StateHeld, trigger.ReasonApproval, false},
		{"s", trigger.StateHeld, trigger.ReasonPaused, true},
		{"s", trigger.StateWaiting, trigger.ReasonBlocked, false},
		{"s", trigger.StateRunning, "", false},
		{"s", trigger.StateDiscarded, "", false},
		{"s/c1", trigger.StatePending, "", false},
		{"", trigger.StatePending, "", false},
		{"s", trigger.StateClaimed, "", true},
		{"s", trigger.StatePending, "", true},
	} {
		row := effect(i+1, "bot:b", b.store.Now())
		row.OrderKey = c.key
		row.State = c.state
		row.Reason = c.reason
		b.materialize(t, row)
		if c.inLine {
			want = append(want, row.ID)
		}
	}
	for _, limit := range []int{100, 2} {
		line, err := index.EffectsInLine(t.Context(), tenant, "s", limit)
		require.NoError(t, err)
		var ids []string
		for i := range line {
			ids = append(ids, line[i].ID)
		}
		require.Equal(t, want[:min(limit, len(want))], ids)
		require.True(t, line[0].AwaitsTurn())
		require.Equal(t, "bot:b", line[0].Lane)
		n, err := b.store.EffectUpdateMany(t.Context(), line, trigger.SetField("rank", limit, trigger.States()...))
		require.NoError(t, err)
		require.Len(t, line, n)
	}
	line, err := index.EffectsInLine(t.Context(), "other", "s", 2)
	require.NoError(t, err)
	require.Empty(t, line)
}

func (b *suite) TestW19_AClaimIsRouted(t *testing.T) {
	b.queueIndex(t)
	n := 0
	for lane, c := range map[string]struct {
		routing *trigger.Routing
		want    []string
	}{
		"bot:all":     {nil, []string{"mona", "ann", ""}},
		"bot:person":  {&trigger.Routing{People: []string{"mona"}}, []string{"mona"}},
		"bot:nobody":  {&trigger.Routing{People: []string{""}}, []string{""}},
		"bot:except":  {&trigger.Routing{People: []string{"mona"}, Except: true}, []string{"ann", ""}},
		"bot:keeping": {&trigger.Routing{People: []string{"mona"}, Cards: []string{"ann", ""}}, []string{"mona", "ann"}},
	} {
		for _, person := range []string{"mona", "ann", ""} {
			n++
			row := effect(n, lane, b.store.Now().Add(-time.Second))
			row.Person = person
			row.CardID = person
			b.materialize(t, row)
		}
		p := b.claimParams(lane, 10, time.Minute)
		p.Routing = c.routing
		rows, err := b.store.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		var got []string
		for i := range rows {
			got = append(got, rows[i].Person)
		}
		require.ElementsMatch(t, c.want, got, lane)
	}
}

func (b *suite) TestW18_LinesAreReadTogether(t *testing.T) {
	var rows []trigger.Effect
	want := make(map[string][]string)
	for key, length := range map[string]int{"a": 1, "b": 5, "c": 3, "long": 40, "z": 2} {
		for i := range length + 1 {
			row := effect(len(rows)+1, lane, b.store.Now())
			row.OrderKey = key
			switch i {
			case 0:
				row.State = trigger.StateHeld
				row.Reason = trigger.ReasonApproval
			case 1, 2:
				want[key] = append(want[key], row.ID)
			}
			rows = append(rows, row)
		}
	}
	b.materialize(t, rows...)
	for _, keys := range [][]string{nil, {"c", "a"}, {"b", "c"}, {"z", "long", "a", "none"}} {
		lines, err := b.store.EffectsInLines(t.Context(), tenant, keys, 2)
		require.NoError(t, err)
		for _, key := range keys {
			require.Equal(t, want[key], rowIDs(lines[key]), "%s of %v", key, keys)
			n, err := b.store.EffectUpdateMany(t.Context(), lines[key], trigger.SetField("rank", 1, trigger.StatePending))
			require.NoError(t, err)
			require.Len(t, lines[key], n)
		}
	}
	lines, err := b.store.EffectsInLines(t.Context(), "other", []string{"a", "b"}, 2)
	require.NoError(t, err)
	require.Empty(t, lines["a"])
}
