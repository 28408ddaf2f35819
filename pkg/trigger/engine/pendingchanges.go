package engine

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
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
		changes = newClaimChanges([]trigger.Effect{*row})
	}
	if err := changes.read(ctx, outbox, c.v.Board.Cards, row.TenantID); err != nil {
		return nil, rows.Lookup(err)
	}
	if obstacle, err := c.ReloadCard(ctx, changes.cardGet); obstacle != nil || err != nil {
		return obstacle, err
	}
	awaited, resumed := waiting.AwaitedBy(row, c.Card, changes.pending[key], now)
	if awaited.Applied(c.Card, changes.pending[key]) {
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

// claimChanges reads the outbox once for the timers and sweeps of a claim, and then their keyed cards.
// It keeps a page of those, and reads each of the others when it is needed.
type claimChanges struct {
	keys, cardIDs []string

	once    sync.Once
	pending map[string]cardoutbox.Pending // by key
	cards   []*tracker.Card
	unread  []string // ids of cards
	store   tracker.CardReader
	err     error
}

// newClaimChanges returns nil if none of the rows can wait for changes.
func newClaimChanges(claimed []trigger.Effect) *claimChanges {
	var keys, cardIDs []string
	for i := range claimed {
		if key := waiting.OutboxKey(&claimed[i]); key != "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
			cardIDs = append(cardIDs, claimed[i].CardID)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	return &claimChanges{keys: keys, cardIDs: cardIDs}
}

func (c *claimChanges) read(ctx context.Context, outbox cardoutbox.PendingReader, cards tracker.CardReader, tenantID string) error {
	c.once.Do(func() {
		// After a panic, the claim's other rows must not take their cards for deleted.
		c.err = task.Run(nil, func() (err error) {
			if c.pending, err = outbox.PendingVersions(ctx, tenantID, c.keys); err != nil {
				return err
			}
			var n int
			c.cards, n, err = bytelimit.FirstCards(ctx, cards, tenantID, c.cardIDs)
			c.unread = c.cardIDs[n:]
			c.store = cards
			return err
		})
	})
	return c.err
}

// cardGet returns a card as it was after read had seen the outbox. The caller must not change the card.
func (c *claimChanges) cardGet(ctx context.Context, tenantID, id string) (_ *tracker.Card, err error) {
	cards := c.cards
	if slices.Contains(c.unread, id) {
		if cards, err = c.store.CardsGet(ctx, tenantID, []string{id}); err != nil {
			return nil, err
		}
	}
	for _, card := range cards {
		if card.ID == id && !card.Deleted {
			return card, nil
		}
	}
	return nil, fmt.Errorf("card %s/%s: %w", tenantID, id, tracker.ErrNotFound)
}
