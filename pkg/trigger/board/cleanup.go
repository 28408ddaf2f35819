package board

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// cleanupDelay is about how long relayed events stay on their cards. It is well below SweepAfterDefault. Jitter
	// keeps the commands of tenants that became busy together from arriving in bursts.
	cleanupDelay = 1600 * time.Millisecond
	// cohortCleanupDelay replaces cleanupDelay for the events of cohorts, which need no time to find company. The
	// rules' actions still come first, so that one removal serves their events too.
	cohortCleanupDelay = 500 * time.Millisecond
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
	mu       sync.Mutex
	store    tracker.CardStore // nil while no sweeper runs
	removals map[removalKey]*removal
	events   int
	running  sync.WaitGroup
}

// removalKey selects a tenant's removal, or the one for the events of cohorts, whose tenants share a command.
type removalKey struct {
	tenantID  string
	ofCohorts bool
}

// removal has the events that are removed at one time.
type removal struct {
	cards  map[string]map[string]*tracker.Card // by tenant and id, with only the eids to remove
	events int
	timer  *time.Timer
}

func (c *cleanup) start(store tracker.CardStore) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.store = store
	if c.removals == nil {
		c.removals = make(map[removalKey]*removal)
	}
}

// stop removes the remaining events now, and waits for that.
func (c *cleanup) stop(context.Context) {
	c.mu.Lock()
	c.store = nil
	for _, r := range c.removals {
		if r.timer.Stop() {
			r.timer.Reset(0)
		}
	}
	c.mu.Unlock()
	c.running.Wait()
}

// add reports whether the event will be removed from the card later. Otherwise the caller removes it.
func (c *cleanup) add(ctx context.Context, card *tracker.Card, eid string) bool {
	key := removalKey{tenantID: card.TenantID}
	delay := cleanupDelay
	if batch.InCohort(ctx) {
		key = removalKey{ofCohorts: true}
		delay = cohortCleanupDelay
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store == nil || c.events >= rememberedMax || len(card.Pending) >= tracker.PendingMax/8 {
		return false
	}
	r := c.removals[key]
	if r == nil {
		store := c.store
		r = &removal{cards: make(map[string]map[string]*tracker.Card)}
		c.removals[key] = r
		c.running.Add(1)
		r.timer = time.AfterFunc(loop.Jitter(delay), task.Guard(nil, func() { c.remove(store, key) }))
	}
	if r.cards[card.TenantID] == nil {
		r.cards[card.TenantID] = make(map[string]*tracker.Card)
	}
	cards := r.cards[card.TenantID]
	if cards[card.ID] == nil {
		cards[card.ID] = &tracker.Card{TenantID: card.TenantID, ID: card.ID}
	}
	cards[card.ID].Pending = append(cards[card.ID].Pending, tracker.BoardEvent{EID: eid})
	r.events++
	c.events++
	return true
}

func (c *cleanup) remove(store tracker.CardStore, key removalKey) {
	defer c.running.Done()
	c.mu.Lock()
	r := c.removals[key]
	delete(c.removals, key)
	c.events -= r.events
	c.mu.Unlock()
	timeout := cleanupTimeout.On(storeports.Timed(store))
	if key.ofCohorts { // the removal has many tenants, so it takes longer than a usual command
		timeout = cleanupTimeout.Max
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if key.ofCohorts {
		r.removeAsCohort(ctx, store)
		return
	}
	if storeports.Chains(store) != nil {
		ctx = batch.WithPatience(ctx, cleanupPatience)
	}
	removePending(ctx, store, key.tenantID, r.cards[key.tenantID])
}

// removeAsCohort removes the events of all its tenants with shared commands.
func (r *removal) removeAsCohort(ctx context.Context, store tracker.CardStore) {
	tenants := make(chan string, len(r.cards))
	for tenantID := range r.cards {
		tenants <- tenantID
	}
	close(tenants)
	batch.Fork(ctx, min(len(r.cards), batch.MaxCalls), func(ctx context.Context) {
		for tenantID := range tenants {
			removePending(ctx, store, tenantID, r.cards[tenantID])
		}
	})
}

func removePending(ctx context.Context, store tracker.CardStore, tenantID string, byID map[string]*tracker.Card) {
	for cards := range batches(slices.Collect(maps.Values(byID))) {
		if store.CardPendingRemove(ctx, tenantID, cards) != nil {
			return // a sweeper removes the rest, and logs if it fails too
		}
	}
}
