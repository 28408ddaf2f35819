package boardmongo_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW13_OneClaimTakesSeveralSlots(t *testing.T) {
	t.Parallel()
	sent := newCommands()
	store := openStore(t, sent)
	now, lane := store.Now(), trigger.LaneBot("bot")
	rows := make([]trigger.Effect, 6)
	for i := range rows {
		rows[i] = enginetest.Effect(i+1, lane, now.Add(time.Duration(i-10)*time.Second))
	}
	rows[5].FollowUp = true
	_, err := store.EffectMaterialize(t.Context(), enginetest.Tenant, rows)
	require.NoError(t, err)
	claim := func(slots ...string) (map[string]string, error) {
		claimed, err := store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: enginetest.Tenant, Lane: lane, ClaimID: "c", Now: now, LeaseEnd: now.Add(time.Minute), Slot: slots[0], MoreSlots: slots[1:],
		})
		bySlot := make(map[string]string)
		for i := range claimed {
			bySlot[claimed[i].Slot] = claimed[i].ID
		}
		return bySlot, err
	}

	got, err := claim("1", "2")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"1": rows[5].ID}, got, "a follow-up goes first")

	got, err = claim("2", "1", "3")
	require.NoError(t, err)
	require.Equal(t, map[string]string{"2": rows[0].ID, "3": rows[2].ID}, got, "a taken slot stops no other")

	_, err = claim("2", "3")
	require.ErrorIs(t, err, trigger.ErrSlotTaken)

	sent.reset()
	got, err = claim("4", "5", "6", "7")
	require.NoError(t, err)
	require.Len(t, got, 3)
	require.Equal(t, 3, sent.count(), sent.String())
}
