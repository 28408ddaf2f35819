package board

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/internal/service/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// cleanupDelay is about how long relayed events stay on their cards. It is well below SweepAfterDefault. Jitter
	// keeps the commands of tenants that became busy together from arriving in bursts.
	cleanupDelay = 1600 * time.Millisecond
	// cleanupPatience is how long the removal then waits for a command that it can share.
	cleanupPatience = 200 * time.Millisecond
	// rememberedMax bounds each of the maps with which a board saves commands.
	rememberedMax = 10_000
)

// cleanupTimeout bounds a cleanup. A sweeper removes what it leaves, with a command for each card.
var cleanupTimeout = batch.Limit{Commands: 10, Min: 3 * time.Second, Max: 10 * time.Second}

// cleanup removes relayed events from their cards after cleanupDelay, with one call for each tenant. Until
// then the cards are as a crash after the insert leaves them (E3, nothing is lost). It works only while
// a sweeper runs, so that a short-lived program leaves nothing behind.
type cleanup struct {
	mu      sync.Mutex
	store   tracker.CardStore // nil while no sweeper runs
	tenants map[string]*tenantCleanup
	events  int
	running sync.WaitGroup
}

type tenantCleanup struct {
	cards  map[string]*tracker.Card // with only their ids and the eids to remove
	events int
	timer  *time.Timer
}

func (c *cleanup) start(store tracker.CardStore) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store = store
	if c.tenants == nil {
		c.tenants = make(map[string]*tenantCleanup)
	}
}

// stop removes the remaining events now, and waits for that.
func (c *cleanup) stop(context.Context) {
	c.mu.Lock()
	c.store = nil
	for _, t := range c.tenants {
		if t.timer.Stop() {
			t.timer.Reset(0)
		}
	}
	c.mu.Unlock()
	c.running.Wait()
}

// add reports whether the event will be removed from the card later. Otherwise the caller removes it.
func (c *cleanup) add(card *tracker.Card, eid string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil || c.events >= rememberedMax || len(card.Pending) >= tracker.PendingMax/8 {
		return false
	}
	t := c.tenants[card.TenantID]
	if t == nil {
		store, tenantID := c.store, card.TenantID
		t = &tenantCleanup{cards: make(map[string]*tracker.Card)}
		c.tenants[tenantID] = t
		c.running.Add(1)
		t.timer = time.AfterFunc(loop.Jitter(cleanupDelay), task.Guard(nil, func() { c.remove(store, tenantID) }))
	}
	if t.cards[card.ID] == nil {
		t.cards[card.ID] = &tracker.Card{TenantID: card.TenantID, ID: card.ID}
	}
	t.cards[card.ID].Pending = append(t.cards[card.ID].Pending, tracker.BoardEvent{EID: eid})
	t.events++
	c.events++
	return true
}

func (c *cleanup) remove(store tracker.CardStore, tenantID string) {
	defer c.running.Done()
	c.mu.Lock()
	t := c.tenants[tenantID]
	delete(c.tenants, tenantID)
	c.events -= t.events
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout.On(store))
	defer cancel()
	if chain.Of(store) != nil {
		ctx = batch.WithPatience(ctx, cleanupPatience)
	}
	for cards := range batches(slices.Collect(maps.Values(t.cards))) {
		if store.CardPendingRemove(ctx, tenantID, cards) != nil {
			return // a sweeper removes the rest, and logs if it fails too
		}
	}
}
