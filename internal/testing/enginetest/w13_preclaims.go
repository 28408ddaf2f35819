package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func rowStates(rows []trigger.Effect) (states []trigger.State) {
	for i := range rows {
		states = append(states, rows[i].State)
	}
	return states
}

// preclaimWithSlots matches three new cards for a bot with two slots. Its worker visits no lane. It waits for
// the given number of launches, and returns the states of the three rows.
func (b *Bundle) preclaimWithSlots(t *testing.T, launches int) []trigger.State {
	t.Helper()
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: Tenant, ID: "bot1", Secret: "s", Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/", Reports: true, RunningMax: 2},
	}))
	b.Subscribe(t, "s1", "go")
	for _, card := range []string{"c1", "c2", "c3"} {
		b.Create(t, card, "open", "go")
		b.Relayed(t, card)
	}
	rounds := &looks{Lanes: noDueLanes{b.Faults}, twice: make(chan struct{})}
	settled := make(chan struct{}, 3)
	worker := b.Worker(func(_ *Bundle, w *engine.EffectWorker) {
		w.Lanes = rounds
		w.Settled = func(trigger.Effect, trigger.Settle) { settled <- struct{}{} }
	})
	b.Tail.Worker = worker
	require.NoError(t, worker.Start(t.Context()))
	defer worker.Stop()
	recv(t, rounds.twice)
	b.Drain(t)
	require.EqualValues(t, launches, worker.Preclaimed())
	for range launches {
		recv(t, settled)
	}
	require.Zero(t, worker.Gauges().Busy)
	return rowStates(b.Rows(t)[:3])
}

type noDueLanes struct{ trigger.Lanes }

func (noDueLanes) LanesDue(context.Context, time.Time, int) ([]trigger.Lane, error) { return nil, nil }

// New rows take their bot's free slots with their insert, even if its response is lost.
func (b *Bundle) TestW13_PreclaimsTakeFreeSlots(t *testing.T) {
	lost := false
	b.SetCut(func(point string) error {
		if point != "EffectMaterialize:after" || lost {
			return nil
		}
		lost = true
		return ErrCut
	})
	require.Equal(t, []trigger.State{trigger.StateRunning, trigger.StateRunning, trigger.StatePending}, b.preclaimWithSlots(t, 2))
	require.True(t, lost)
}

// Another replica's claim takes a slot between the tail's read and its insert.
func (b *Bundle) TestW13_APreclaimLosesItsSlot(t *testing.T) {
	lane := trigger.LaneBot("bot1")
	b.SetHook(func(op string) {
		if op != "EffectMaterialize" {
			return
		}
		b.SetHook(nil)
		b.Materialize(t, Effect(100, lane, b.Now().Add(-time.Minute)))
		p := b.ClaimParams(lane, 1, time.Hour)
		p.Slot = trigger.SlotID(Tenant, "bot1", 2)
		claimed, err := b.Real.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		require.Len(t, claimed, 1)
	})
	require.Equal(t, []trigger.State{trigger.StateRunning, trigger.StatePending, trigger.StatePending}, b.preclaimWithSlots(t, 1))
}

// A row that waits for a slot gets it before new ones.
func (b *Bundle) TestW13_PreclaimsLeaveSlotsToOlderRows(t *testing.T) {
	b.Materialize(t, Effect(100, trigger.LaneBot("bot1"), b.Now().Add(-time.Minute)))
	b.preclaimWithSlots(t, 0)
}
