package backlog

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The triggers of a connection share its backlog, so that a lone timer does not wait for another trigger's sweep.

// slowAfter is the age of a pending write from which the backlog is shared deliberately. In a faster backlog, room
// opens so often that each lane soon gets some.
const slowAfter = 10 * time.Second

func isSlow(write *trigger.Effect, now time.Time) bool { return now.Sub(write.CreatedAt) > slowAfter }

// countByTrigger counts writes by the id of the trigger that made their change.
func countByTrigger(writes []trigger.Effect) map[string]int {
	counts := make(map[string]int)
	for i := range writes {
		counts[writes[i].Event.Actor.ID]++
	}
	return counts
}

// leaveRoom returns a lane's part of the room. A trigger with pending writes leaves one place to each trigger that has
// a due action and no pending write.
func leaveRoom(ctx context.Context, store trigger.Store, lane bulkwork.Lane, writes []trigger.Effect, room int) (int, error) {
	now := store.Now()
	pending := countByTrigger(writes)
	slow := slices.ContainsFunc(writes, func(write trigger.Effect) bool { return isSlow(&write, now) })
	if room <= 0 || !slow || pending[lane.SubscriptionID] == 0 {
		return room, nil
	}
	subs, err := store.Subscriptions().List(ctx, writes[0].TenantID)
	if err != nil {
		return 0, err
	}
	for i := range subs {
		sub := &subs[i]
		if sub.Do == nil || sub.Disabled || pending[sub.ID] > 0 {
			continue
		}
		other := bulkwork.Lane{Kind: bulkwork.Actions, HookID: lane.HookID, SubscriptionID: sub.ID}
		due, hasRows, err := store.EffectNextDue(ctx, sub.TenantID, other.Name())
		if err != nil {
			return 0, err
		}
		if hasRows && !due.After(now) {
			room--
		}
	}
	return max(room, 0), nil
}

// AdvanceLoneWrite follows the claim of a bulk write. If that write's trigger has further writes, the only write of
// another trigger comes next. The writes to one issue keep their order.
func AdvanceLoneWrite(ctx context.Context, store trigger.Store, claimed *trigger.Effect) error {
	now := store.Now()
	if !isSlow(claimed, now) {
		return nil
	}
	writes, err := liveRows(ctx, store, claimed.TenantID, bulkwork.ParseLane(claimed.Lane), "")
	pending := countByTrigger(writes)
	if err != nil || pending[claimed.Event.Actor.ID] <= 1 || len(writes) == rowsMax {
		return err
	}
	slices.SortFunc(writes, func(a, b trigger.Effect) int { return a.NotBefore.Compare(b.NotBefore) })
	for i := range writes {
		write := &writes[i]
		ready := write.State == trigger.StatePending && !write.NotBefore.After(now)
		precedes := func(other trigger.Effect) bool { return other.CardID == write.CardID && other.ID < write.ID }
		if ready && pending[write.Event.Actor.ID] == 1 && !slices.ContainsFunc(writes, precedes) {
			_, err := store.EffectUpdateMany(ctx, writes[i:i+1], trigger.DueStep(writes[0].NotBefore.Add(-time.Millisecond)))
			return err
		}
	}
	return nil
}
