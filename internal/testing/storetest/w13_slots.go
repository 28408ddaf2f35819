package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// claimInto claims a row into a slot of the bot.
func (b *suite) claimInto(t *testing.T, n int) ([]trigger.Effect, error) {
	t.Helper()
	p := b.claimParams(lane, 10, time.Hour)
	p.Slot = trigger.SlotID(tenant, "bot1", n)
	return b.store.EffectClaim(t.Context(), p)
}

func (b *suite) slotsOf(t *testing.T, botID string) (slots []string) {
	t.Helper()
	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, SlotsOf: botID})
	require.NoError(t, err)
	for i := range rows {
		slots = append(slots, rows[i].Slot)
	}
	return slots
}

func (b *suite) TestW13_ASlotHasOneRow(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, effect(1, lane, b.store.Now()), effect(2, lane, b.store.Now()), effect(3, lane, b.store.Now()))
	first, err := b.claimInto(t, 1)
	require.NoError(t, err)
	require.Len(t, first, 1, "one row for one slot")
	_, err = b.claimInto(t, 1)
	require.ErrorIs(t, err, trigger.ErrSlotTaken)
	second, err := b.claimInto(t, 10)
	require.NoError(t, err)
	require.Len(t, second, 1)
	require.ElementsMatch(t, []string{tenant + "/bot1/1", tenant + "/bot1/10"}, b.slotsOf(t, "bot1"))
	require.Empty(t, b.slotsOf(t, "bot"), "another bot, whose id begins alike")

	// A row that waits with its slot is claimed again only if rows with a slot are wanted.
	s := b.settleTo(first[0], trigger.StatePending)
	s.NotBefore = b.store.Now()
	require.True(t, b.settle(t, s))
	p := b.claimParams(lane, 10, time.Hour)
	p.Slotted = true
	again, err := b.store.EffectClaim(ctx, p)
	require.NoError(t, err)
	require.Len(t, again, 1)
	require.Equal(t, first[0].ID, again[0].ID)
	require.Equal(t, first[0].Slot, again[0].Slot)

	// No step gives a row a slot that another one has.
	third := b.row(t, effect(3, lane, startedAt).ID)
	n, err := b.store.EffectUpdateMany(ctx, []trigger.Effect{*third}, trigger.SetField("slot", first[0].Slot, trigger.StatePending))
	require.ErrorIs(t, err, trigger.ErrSlotTaken)
	require.Zero(t, n)
	require.Equal(t, third, b.row(t, third.ID))

	// The write that ends a run frees its slot.
	end := b.settleTo(again[0], trigger.StateDone)
	end.FreesSlot = true
	require.True(t, b.settle(t, end))
	got, err := b.claimInto(t, 1)
	require.NoError(t, err)
	require.Len(t, got, 1)
	require.Equal(t, third.ID, got[0].ID)
}

func (b *suite) TestW13_AReclaimedRowKeepsItsSlot(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	p := b.claimParams(lane, 1, -time.Second)
	p.Slot = trigger.SlotID(tenant, "bot1", 1)
	rows, err := b.store.EffectClaim(t.Context(), p)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	got := b.reclaim(t, time.Hour)
	require.NotNil(t, got)
	require.Equal(t, p.Slot, got.Slot)
}

func (b *suite) TestRuns_AStepKeepsAllOfARun(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Hour)
	at := b.store.Now()
	h := row.Hear(&trigger.Report{State: trigger.RunGoing, Text: "begins", URL: "https://ci.example/7", RunID: "7"}, &trigger.BotSpec{}, at)
	s := trigger.Settle{Fence: row.Fence(), At: at, To: h.To, Heard: &h}
	require.True(t, b.settle(t, s))
	require.True(t, b.settle(t, s), "the same again")
	got := b.row(t, row.ID)
	require.Equal(t, trigger.StateRunning, got.State)
	require.Equal(t, "7", got.RunID)
	require.Equal(t, &trigger.Run{
		State: trigger.RunGoing, Text: "begins", URL: "https://ci.example/7", StartedAt: at, HeardAt: at,
		Progress: []trigger.RunLine{{At: at, Text: "begins"}},
		Steps:    []trigger.RunStep{{N: 1, At: at, State: trigger.RunGoing, Text: "begins", URL: "https://ci.example/7", RunID: "7"}},
	}, got.Run)
	require.Equal(t, at.Add(30*time.Minute), got.NotBefore)
	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateRunning}, Limit: 10})
	require.NoError(t, err)
	require.Len(t, rows, 1)
	// It is looked at when it has been silent for too long.
	for _, due := range []time.Duration{-time.Millisecond, 0} {
		rows, err = b.store.EffectsUnannounced(t.Context(), got.NotBefore.Add(due), 10)
		require.NoError(t, err)
		require.Len(t, rows, map[time.Duration]int{0: 1}[due])
	}
}
