package outbox

import (
	"context"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/text/changejson"
)

const mib = 1 << 20

// limit is how many bytes of stored documents all tenants may hold together, and each of them.
type limit struct{ total, tenant int }

// A reader has a budget for each of these, and six with changeReadLimit. Together they have 112 MiB, of which one
// tenant gets at most 26. A tenant's limit has room for the largest read of its kind.
//
// A task takes its bytes in this order, at most once from each budget, so no holder waits for one that waits for it:
// the page, a card's chunk, a page of board changes, a large change, and the card.
var (
	eventPageLimit = limit{total: 16 * mib, tenant: 3 * mib}
	// changeReadLimit is for the pages of each queue of changes, for the chunks of each queue of card changes, and for
	// the board changes that precede card changes.
	changeReadLimit  = limit{total: 8 * mib, tenant: 1 * mib}
	largeChangeLimit = limit{total: 16 * mib, tenant: changejson.MaxBytes + cardoutbox.MarksMax}
	// cardLimit is for the cards that are being changed. Each counts with the longest possible body.
	cardLimit = limit{total: 32 * mib, tenant: 8 * mib}
)

// budget limits the bytes that tasks hold. Tenants take turns, and each tenant's tasks are served in order, so small
// requests never starve a large one.
type budget struct {
	limit limit

	mu       sync.Mutex
	held     int
	byTenant map[string]int
	waiting  []*hold
}

// hold is a task's part of a budget.
type hold struct {
	budget   *budget
	tenantID string
	bytes    int
	granted  chan struct{}
}

func newBudget(l limit) *budget { return &budget{limit: l, byTenant: make(map[string]int)} }

// take waits until the tenant may hold the bytes. A request above the tenant's limit gets all of that. The wait
// outlasts ctx, because the holders end with theirs.
func (b *budget) take(ctx context.Context, tenantID string, bytes int) *hold {
	h := &hold{budget: b, tenantID: tenantID, bytes: min(bytes, b.limit.tenant), granted: make(chan struct{})}
	b.mu.Lock()
	b.waiting = append(b.waiting, h)
	b.grant()
	b.mu.Unlock()
	batch.Await(ctx, h.granted)
	return h
}

// grant serves the waiting requests that fit. The caller holds mu.
func (b *budget) grant() {
	for h := b.next(); h != nil && b.held+h.bytes <= b.limit.total; h = b.next() {
		b.held += h.bytes
		b.byTenant[h.tenantID] += h.bytes
		close(h.granted)
		var others, own []*hold
		for _, w := range b.waiting {
			switch {
			case w.tenantID != h.tenantID:
				others = append(others, w)
			case w != h:
				own = append(own, w)
			}
		}
		b.waiting = slices.Concat(others, own)
	}
}

// next returns the first request that its tenant's limit allows, or nil.
func (b *budget) next() *hold {
	var full []string
	for _, h := range b.waiting {
		switch {
		case slices.Contains(full, h.tenantID):
		case b.byTenant[h.tenantID]+h.bytes > b.limit.tenant:
			full = append(full, h.tenantID)
		default:
			return h
		}
	}
	return nil
}

// shrink returns the bytes above a number to the budget.
func (h *hold) shrink(bytes int) {
	b := h.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	freed := max(h.bytes-bytes, 0)
	h.bytes -= freed
	b.held -= freed
	if b.byTenant[h.tenantID] -= freed; b.byTenant[h.tenantID] == 0 {
		delete(b.byTenant, h.tenantID)
	}
	b.grant()
}

func (h *hold) release() { h.shrink(0) }
