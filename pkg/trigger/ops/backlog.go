package ops

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// BacklogIndex is an optional interface of a trigger.Store. With it, the checks that repeat in the background
// don't read a backlog again while the backlog only waits.
type BacklogIndex interface {
	// BacklogVersion counts a tenant's pending rows. The version changes with the due time of any of them. It is 0
	// if there are too many rows to tell.
	BacklogVersion(ctx context.Context, tenantID string) (rows int, version int64, err error)
}

const (
	// backlogMinRows is the size from which a backlog is kept, and backlogsMax for how many tenants.
	backlogMinRows = 20
	backlogsMax    = 4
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

// newRepeatedHealth is newHealth for a check that repeats in the background.
func (c *Health) newRepeatedHealth() *health {
	h := c.newHealth()
	h.backlogIndex, _ = c.Store.(BacklogIndex)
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
	kept, _ := h.backlogs.Get(tenantID)
	unchanged := kept.count == count && kept.version == version
	if unchanged && h.now.Sub(kept.readAt).Abs() < backlogMaxAge {
		return slices.Clone(kept.rows), nil
	}
	h.backlogs.Delete(tenantID)
	if count == 0 {
		return nil, nil
	}
	rows, err := h.pending(ctx, tenantID)
	if err == nil && count >= backlogMinRows && version != 0 {
		h.backlogs.Put(tenantID, keptBacklog{count, version, h.now, slices.Clone(rows)}, backlogsMax)
	}
	return rows, err
}
