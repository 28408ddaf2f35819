package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/actions"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/waiting"
)

// releaseLasts is how long after a timer's release the announcer's look at the outbox still counts.
const releaseLasts = 15 * time.Second

// checkChanges postpones the row of a sweep until its keyed card's changes are applied and matched. So it does with a
// timer that an outage or a pause has delayed since its release. The checks that follow judge the card as it is then.
func (c *candidate) checkChanges(ctx context.Context) (*rows.Obstacle, error) {
	row := c.Row
	key := waiting.OutboxKey(row)
	if key == "" || c.Foreseen || !yetToBegin(row) || actions.WrittenBy(row, c.Card) != "" {
		return nil, nil
	}
	store := c.v.capabilities().store
	outbox := capability.Of(store).PendingChanges
	now := c.v.Board.Clock.Now()
	justReleased := row.Timer != "" && now.Sub(row.DueAt) < releaseLasts && !waiting.AwaitsChanges(row)
	if outbox == nil || justReleased {
		return nil, nil
	}
	changes := c.v.changes
	if changes == nil {
		changes = waiting.NewClaimChanges([]trigger.Effect{*row})
	}
	if err := changes.Read(ctx, outbox, c.v.Board.Cards, row.TenantID); err != nil {
		return nil, rows.Lookup(err)
	}
	if obstacle, err := c.ReloadCard(ctx, changes.CardGet); obstacle != nil || err != nil {
		return obstacle, err
	}
	awaited, resumed := waiting.AwaitedBy(row, c.Card, changes.Pending(key), now)
	if awaited.Applied(c.Card, changes.Pending(key)) {
		if !resumed {
			return nil, nil
		}
		head, err := store.HeadGet(ctx, row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if matched, err := awaited.Matched(ctx, store, c.Card, head); matched || err != nil {
			return nil, rows.Lookup(err)
		}
	}
	c.awaited = awaited.Postponement(row.ClaimID)
	return rows.Postpone(waitcause.CardChanges, awaited.Pause(now)), nil
}
