package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestLanes_LostMarksAreFoundFromTheRows breaks each place that marks a lane, one at a time: the
// process ends between the row and its lane.
func (b *Bundle) TestLanes_LostMarksAreFoundFromTheRows(t *testing.T) {
	ctx := t.Context()
	b.Bot(t, "bot1")
	sub := b.Subscribe(t, "s1", "bug")
	card := 0
	fire := func() string {
		card++
		id := fmt.Sprint("c", card)
		b.Create(t, id, "open", "bug")
		b.Relayed(t, id)
		b.Drain(t)
		rows := b.Rows(t)
		return rows[len(rows)-1].ID
	}
	decide := func(id string, action trigger.Action) {
		_, err := trigger.Decide(ctx, b.Real, trigger.Decision{
			TenantID: Tenant, EffectID: id, ID: uuid.NewString(), Action: action, By: "mona", At: b.Real.Now(), ClaimID: uuid.NewString(),
		})
		require.NoError(t, err)
	}
	claimed := func(id string) trigger.Effect {
		b.clearLane(t)
		row := b.ClaimOne(t, Lane, time.Minute)
		require.Equal(t, id, row.ID)
		return row
	}
	for _, c := range []struct {
		place string
		make  func() string
	}{
		{"materialize", func() string {
			b.SetCut(func(point string) error {
				if point == "LaneMarkMany:before" {
					return ErrCut
				}
				return nil
			})
			card++
			b.Create(t, fmt.Sprint("c", card), "open", "bug")
			b.Relayed(t, fmt.Sprint("c", card))
			_, err := b.Tail.Drain(ctx, Tenant)
			require.ErrorIs(t, err, ErrCut)
			b.SetCut(nil)
			rows := b.Rows(t)
			return rows[len(rows)-1].ID
		}},
		{"retry", func() string {
			row := claimed(fire())
			require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now()}))
			return row.ID
		}},
		{"a claim whose process died", func() string { return claimed(fire()).ID }},
		{"replay", func() string {
			row := claimed(fire())
			require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
			decide(row.ID, trigger.ActionReplay)
			return row.ID
		}},
		{"rerun", func() string {
			row := claimed(fire())
			require.True(t, b.Settle(t, b.Done(row)))
			decide(row.ID, trigger.ActionRerun)
			return row.ID
		}},
		{"release", func() string {
			row := claimed(fire())
			require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateHeld}))
			decide(row.ID, trigger.ActionRelease)
			return row.ID
		}},
		{"resume of a subscription", func() string {
			row := claimed(fire())
			require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StateHeld, Reason: trigger.ReasonPaused}))
			require.False(t, sub.Paused)
			return row.ID
		}},
		{"resume of a bot", func() string {
			require.NoError(t, b.Real.Pauses().Save(ctx, &trigger.Pause{Revision: 1, TenantID: Tenant, BotID: "bot1", By: "mona", At: b.Real.Now()}))
			id := fire()
			b.clearLane(t)
			late := b.spawn(t, 0)
			late.sweep(t)
			lanes, err := b.Real.LanesDue(ctx, b.Real.Now().Add(time.Hour), 10)
			require.NoError(t, err)
			require.Empty(t, lanes, "the sweep does not mark what is paused")
			require.NoError(t, b.Real.Pauses().Delete(ctx, "", Tenant+"/bot1", 1))
			return id
		}},
	} {
		id := c.make()
		b.clearLane(t)
		p := b.spawn(t, TakenOver)
		p.sweep(t)
		p.run(t, 1)
		require.Equal(t, trigger.StateDone, b.Row(t, id).State, c.place)
		n, _ := b.launchesOf(b.Row(t, id).IdempotencyKey())
		require.Equal(t, 1, n, c.place)
	}
}

// clearLane makes the lane not due, whatever its rows are.
func (b *Bundle) clearLane(t *testing.T) {
	t.Helper()
	lanes, err := b.Real.LanesDue(t.Context(), b.Real.Now().Add(24*time.Hour), 100)
	require.NoError(t, err)
	for _, l := range lanes {
		ok, err := b.Real.LaneReschedule(t.Context(), l, time.Time{})
		require.NoError(t, err)
		require.True(t, ok)
	}
}
