package ops

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// backlogMinRows is the size from which a backlog is kept, and backlogRowsMax bounds the rows of all tenants.
	backlogMinRows = 20
	backlogRowsMax = 20_000
	// backlogMaxAge bounds how long a check misses an edit that changes no row's due time.
	backlogMaxAge = 10 * time.Minute
)

// keptBacklog is what an earlier check has read of a tenant's pending rows.
type keptBacklog struct {
	count   int
	version int64
	readAt  time.Time
	rows    []trigger.Effect
}

func (k keptBacklog) expired(now time.Time) bool { return now.Sub(k.readAt).Abs() >= backlogMaxAge }

// keptBacklogs has the backlogs of several tenants. When it is full, it rejects a backlog instead of evicting
// another: the checks visit the tenants in a cycle, so each would evict the one that is needed next.
type keptBacklogs struct {
	mu       sync.Mutex
	byTenant map[string]keptBacklog
}

// current returns a copy of a tenant's rows if they have not changed, and otherwise forgets them.
func (b *keptBacklogs) current(tenantID string, count int, version int64, now time.Time) (rows []trigger.Effect, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	kept := b.byTenant[tenantID]
	if kept.count == count && kept.version == version && !kept.expired(now) {
		return slices.Clone(kept.rows), true
	}
	delete(b.byTenant, tenantID)
	return nil, false
}

// keep stores a copy of a backlog if there is room.
func (b *keptBacklogs) keep(tenantID string, backlog keptBacklog) {
	b.mu.Lock()
	defer b.mu.Unlock()
	room := backlogRowsMax
	for id, kept := range b.byTenant {
		if kept.expired(backlog.readAt) {
			delete(b.byTenant, id)
		} else {
			room -= len(kept.rows)
		}
	}
	if len(backlog.rows) > room {
		return
	}
	if b.byTenant == nil {
		b.byTenant = make(map[string]keptBacklog)
	}
	backlog.rows = slices.Clone(backlog.rows)
	b.byTenant[tenantID] = backlog
}

// newRepeatedHealth is newHealth for a check that repeats in the background.
func (c *Health) newRepeatedHealth() *health {
	h := c.newHealth()
	h.backlogIndex = storeports.Of(c.Store).Backlog
	return h
}

// pendingOrKept is pending, but returns the rows of the previous check if they have not changed.
func (h *health) pendingOrKept(ctx context.Context, tenantID string) ([]trigger.Effect, error) {
	if h.backlogIndex == nil {
		return h.pending(ctx, tenantID)
	}
	count, version, err := h.backlogIndex.BacklogVersion(ctx, tenantID) // before the rows, which may then be newer
	if err != nil {
		return nil, err
	}
	if rows, ok := h.backlogs.current(tenantID, count, version, h.now); ok {
		return rows, nil
	}
	if count == 0 {
		return nil, nil
	}
	rows, err := h.pending(ctx, tenantID)
	if err == nil && count >= backlogMinRows && version != 0 {
		h.backlogs.keep(tenantID, keptBacklog{count, version, h.now, rows})
	}
	return rows, err
}
