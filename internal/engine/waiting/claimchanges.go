package waiting

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ClaimChanges reads the outbox once for the timers and sweeps of a claim, and then their keyed cards.
// It keeps a page of those, and reads each of the others when it is needed.
type ClaimChanges struct {
	keys, cardIDs []string

	once    sync.Once
	readAt  atomic.Pointer[time.Time]
	pending map[string]cardoutbox.Pending // by key
	cards   []*tracker.Card
	unread  []string // ids of cards
	store   tracker.CardReader
	err     error
}

// NewClaimChanges returns nil if none of the rows can wait for changes.
func NewClaimChanges(claimed []trigger.Effect) *ClaimChanges {
	var keys, cardIDs []string
	for i := range claimed {
		if key := OutboxKey(&claimed[i]); key != "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
			cardIDs = append(cardIDs, claimed[i].CardID)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	return &ClaimChanges{keys: keys, cardIDs: cardIDs}
}

// Pending returns the changes of a card that Read has found.
func (c *ClaimChanges) Pending(key string) cardoutbox.Pending { return c.pending[key] }

// IsStale reports whether Read has looked at the outbox too long ago for a further row of the claim.
func (c *ClaimChanges) IsStale(now time.Time) bool {
	readAt := c.readAt.Load()
	return readAt != nil && now.Sub(*readAt) > lookLasts
}

// Read reads the outbox and the cards, unless an earlier call has.
func (c *ClaimChanges) Read(ctx context.Context, outbox cardoutbox.VersionReader, cards tracker.CardReader, tenantID string, now time.Time) error {
	c.once.Do(func() {
		c.readAt.Store(&now)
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

// CardGet returns a card as it was after Read had seen the outbox. The caller must not change the card.
func (c *ClaimChanges) CardGet(ctx context.Context, tenantID, id string) (_ *tracker.Card, err error) {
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
