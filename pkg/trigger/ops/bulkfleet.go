package ops

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bulkFleetTime is how long one call lists the rows of all tenants.
const bulkFleetTime = 20 * time.Second

// tenantOf returns the tenant with which a row's id or key begins.
func tenantOf(effectID string) string {
	tenantID, _, _ := strings.Cut(effectID, "/")
	return tenantID
}

// fleet adds the rows of all tenants, one tenant after the other.
func (l *bulkLister) fleet(ctx context.Context, p BulkParams) error {
	l.deadline = time.Now().Add(bulkFleetTime)
	mayHaveRows, err := l.tenantTest(ctx, &p)
	if err != nil {
		return err
	}
	tenants, err := l.dl.Store.Tenants().List(ctx, "")
	if err != nil {
		return err
	}
	l.names = takeNames(&p.Filter)
	for i := range tenants {
		p.TenantID = tenants[i].ID
		if !tenants[i].DeletingAt.IsZero() || !mayHaveRows(p.TenantID) {
			continue
		}
		before := len(l.items)
		full := before == trigger.BulkMax && l.bulk.More
		late := before > 0 && time.Now().After(l.deadline) // an empty decision would make no progress
		if full || late {
			l.bulk.More = true
			break
		}
		if err := l.tenant(ctx, &p); err != nil {
			return err
		}
		if len(l.items) > before {
			l.bulk.Tenants++
		}
	}
	return nil
}

// tenantTest returns a function that is false for tenants that certainly have no row for the decision.
func (l *bulkLister) tenantTest(ctx context.Context, p *BulkParams) (func(tenantID string) bool, error) {
	found := make(map[string]bool)
	for _, id := range p.Only.IDs {
		found[tenantOf(id)] = true
	}
	switch {
	case len(found) > 0 && len(p.Only.Causes) == 0:
		return func(id string) bool { return found[id] }, nil
	case p.Filter.State != trigger.StateFailed:
		return func(string) bool { return true }, nil
	}
	scan := failureScan{outbox: l.dl.Outbox, filter: p.Filter}
	scan.visit = func(_ context.Context, batch *failures.Batch) error {
		if row := &batch.Row; !found[row.TenantID] {
			found[row.TenantID] = !p.bySharedCauses() || slices.Contains(p.Only.Causes, sharedCauseOf(row).id())
		}
		return nil
	}
	err := scan.fleet(ctx)
	return func(id string) bool {
		unread := scan.stoppedAfter != "" && id > scan.stoppedAfter
		return found[id] || unread || slices.Contains(scan.cutTenants, id)
	}, err
}

// BulkRunFleet is BulkRun for a decision about all tenants. It calls record for each tenant that it reaches. That
// tenant's rows change only when record calls apply, which also counts them in part. part says nothing of other tenants.
func (dl *DeadLetters) BulkRunFleet(ctx context.Context, id, digest string, budget time.Duration, record func(part *trigger.Bulk, apply func() error) error) (*trigger.Bulk, error) {
	r, err := dl.newBulkRun(ctx, "", id, digest, budget)
	if err != nil {
		return nil, err
	}
	defer r.tick.Stop()
	for err == nil && r.continues(ctx) {
		part, end := r.nextPart()
		err = record(part, func() error { return r.until(ctx, end, part) })
	}
	return r.bulk, err
}

// nextPart returns the part of the tenant that has the next item, and the index at which its items end.
func (r *bulkRun) nextPart() (part *trigger.Bulk, end int) {
	b := r.bulk
	part = &trigger.Bulk{
		TenantID: tenantOf(r.items[b.Next].ID), ID: b.ID, Action: b.Action, Filter: b.Filter, Digest: b.Digest,
		Only: trigger.Selection{Causes: b.Only.Causes, Corrected: b.Only.Corrected}, By: b.By, Note: b.Note, CreatedAt: b.CreatedAt,
	}
	for i, item := range r.items {
		if tenantOf(item.ID) != part.TenantID {
			continue
		}
		end = i + 1
		part.Count++
		if len(part.Sample) < bulkSample {
			part.Sample = append(part.Sample, item.ID)
		}
	}
	r.loadPart(part, end)
	return part, end
}

// loadPart gives a part the progress that earlier or concurrent calls have stored.
func (r *bulkRun) loadPart(part *trigger.Bulk, end int) {
	part.Next = r.bulk.Next - (end - part.Count)
	if part.Next > 0 {
		part.Held = r.bulk.PartHeld
		part.Refused = r.bulk.PartRefused
		part.Applied = part.Next - part.Refused
	}
}
