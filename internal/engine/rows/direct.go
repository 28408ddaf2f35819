package rows

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Two kinds of rows are claimed directly, without a visit of their lane: new rows, and the next row of a line.

// SpareSlots returns the slots of a bot that a direct claim may take. There are none while rows of its lane are
// due, because those go first. It also returns none after an error, which a visit of the lane then reports.
func SpareSlots(ctx context.Context, outbox trigger.EffectOutbox, clock trigger.Clock, bot *trigger.Bot) []string {
	noneDue := false
	var read sync.WaitGroup
	read.Go(task.Guard(nil, func() {
		due, ok, err := outbox.EffectNextDue(ctx, bot.TenantID, trigger.LaneBot(bot.ID))
		noneDue = err == nil && (!ok || due.After(clock.Now()))
	}))
	holders, err := outbox.EffectList(ctx, trigger.EffectQuery{TenantID: bot.TenantID, SlotsOf: bot.ID}.Select(trigger.ViewClaim))
	read.Wait()
	if err != nil || !noneDue {
		return nil
	}
	return bot.SlotsOf(holders, clock.Now()).Free
}

// SortForSlots puts new rows in the order in which claims would give them slots: follow-ups first, and bulk work last.
func SortForSlots(fresh []*trigger.Effect) {
	rank := func(row *trigger.Effect) int {
		switch {
		case row.FollowUp:
			return 0
		case row.Bulk:
			return 2
		}
		return 1
	}
	slices.SortStableFunc(fresh, func(a, b *trigger.Effect) int { return cmp.Compare(rank(a), rank(b)) })
}

// recheckMax is how many rows of a line get an early check with one write.
const recheckMax = 16

// Successor returns the first row of the line that a row has left, as EffectsInLine does, or nil if that row does
// not wait. Like AdvanceLines, it gives the second row an early check. In a fast line, the same write covers
// the rows that will have been second by then.
func Successor(ctx context.Context, outbox trigger.EffectOutbox, left *trigger.Effect, now time.Time) (*trigger.Effect, error) {
	soon := int(lineCheckMin / max(now.Sub(left.ClaimedAt), time.Millisecond))
	lines, err := outbox.EffectsInLines(ctx, left.TenantID, []string{left.OrderKey}, 1+min(max(soon, 1), recheckMax))
	line := lines[left.OrderKey]
	if err != nil || len(line) == 0 {
		return nil, err
	}
	checkedSoon := func(row trigger.Effect) bool { return !row.AwaitsTurn() || row.AnnounceAt.Sub(now) <= lineCheckMax }
	if len(line) > 1 && !checkedSoon(line[1]) {
		late := slices.DeleteFunc(line[1:], checkedSoon)
		_, err = UpdateAsRead(ctx, outbox, late, trigger.RecheckStep(now.Add(lineCheckMin), uuid.NewString()))
	}
	if err != nil || !line[0].AwaitsTurn() {
		return nil, err
	}
	return &line[0], nil
}
