package engine

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// awaitsSenders reports whether the row is a keyed card's timer or sweep that the application's changes may still stop.
func (c *candidate) awaitsSenders() bool {
	return waiting.OutboxKey(c.Row) != "" && !c.Foreseen && !c.skipsTimeChecks()
}

// checkCatchUp postpones an overdue timer or sweep of a keyed card while this replica has only just started.
func (c *candidate) checkCatchUp(context.Context) (*rows.Obstacle, error) {
	if !c.awaitsSenders() {
		return nil, nil
	}
	if wait := c.v.root().senders.CatchUpLeft(waiting.CameDueAt(c.Row), c.v.Board.Clock.Now()); wait > 0 {
		return rows.Postpone(waitcause.CardChanges, wait), nil
	}
	return nil, nil
}

// checkChanges postpones the row of a sweep until its keyed card's changes are applied and matched. It also postpones a
// timer whose look at the outbox is no longer recent. The checks that follow judge the card as it is then.
func (c *candidate) checkChanges(ctx context.Context) (*rows.Obstacle, error) {
	if !c.awaitsSenders() {
		return nil, nil
	}
	row := c.Row
	outbox := c.v.root().senders.Versions(c.v.Store)
	now := c.v.Board.Clock.Now()
	if outbox == nil || waiting.LookedRecently(row, now) {
		return nil, nil
	}
	changes := c.v.changes
	if changes == nil || changes.IsStale(now) {
		changes = waiting.NewClaimChanges([]trigger.Effect{*row})
	}
	if err := changes.Read(ctx, outbox, c.v.Board.Cards, row.TenantID, now); err != nil {
		return nil, rows.Lookup(err)
	}
	if obstacle, err := c.ReloadCard(ctx, changes.CardGet); obstacle != nil || err != nil || c.Card.Deleted {
		return obstacle, err
	}
	return c.awaitChanges(ctx, changes.Pending(waiting.OutboxKey(row)), now)
}

// awaitChanges postpones the row unless the changes of its latest look at the outbox are applied and matched.
func (c *candidate) awaitChanges(ctx context.Context, pending cardoutbox.Pending, now time.Time) (*rows.Obstacle, error) {
	awaited, resumed := waiting.AwaitedByClaimed(c.Row, c.Card, pending, now)
	if awaited.Applied(c.Card, pending) {
		if !resumed {
			return nil, nil
		}
		store := c.v.Store
		head, err := store.HeadGet(ctx, c.Row.TenantID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		if matched, err := awaited.Matched(ctx, store, c.Card, head); matched || err != nil {
			return nil, rows.Lookup(err)
		}
	}
	c.awaited = awaited.Postponement(c.Row.ClaimID)
	return rows.Postpone(waitcause.CardChanges, awaited.Pause(now)), nil
}
