package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of one read of a delayScan.
const (
	// delaysPerState is how many rows it reads of each state and tenant, and delaysPerFleet how many in all.
	delaysPerState = 10_000
	delaysPerFleet = 100_000
)

// newDelayReader returns a reader for a tenant, or for all if tenantID is empty.
func newDelayReader(store trigger.Store, tenantID string) failures.DelayReader {
	if counter := storeports.Of(store).Failures; counter != nil && tenantID == "" {
		return counter.Delays()
	}
	return delayScan{store, tenantID}
}

// delayScan is a failures.DelayReader that reads one tenant after the other.
type delayScan struct {
	store    trigger.Store
	tenantID string
}

// Delayed implements failures.DelayReader.
func (s delayScan) Delayed(ctx context.Context, visit failures.Visit) (cut bool, _ error) {
	tenants, err := s.tenants(ctx)
	if err != nil {
		return false, err
	}
	return s.read(ctx, tenants, visit, liveFilters()...)
}

// Live implements failures.DelayReader.
func (s delayScan) Live(ctx context.Context, lanes []failures.Lane, visit failures.Visit) (cut bool, _ error) {
	return s.read(ctx, failures.TenantsOf(lanes), visit, liveFilters()...)
}

// Ordered implements failures.DelayReader.
func (s delayScan) Ordered(ctx context.Context, lanes []failures.Lane, visit failures.Visit) (cut bool, _ error) {
	return s.read(ctx, failures.TenantsOf(lanes), visit, trigger.WaitingInLine())
}

// Bots implements failures.DelayReader.
func (s delayScan) Bots(ctx context.Context, lanes []failures.Lane) (map[failures.Lane]*trigger.Bot, error) {
	bots := make(map[failures.Lane]*trigger.Bot)
	for _, id := range failures.TenantsOf(lanes) {
		list, err := s.store.Bots().List(ctx, id)
		if err != nil {
			return nil, err
		}
		for i := range list {
			bots[failures.Lane{TenantID: id, Name: trigger.LaneBot(list[i].ID)}] = &list[i]
		}
	}
	return bots, nil
}

func liveFilters() []trigger.EffectFilter {
	return []trigger.EffectFilter{{State: trigger.StatePending}, {State: trigger.StateClaimed}}
}

// tenants returns those that may have live rows.
func (s delayScan) tenants(ctx context.Context) ([]string, error) {
	if s.tenantID != "" {
		return []string{s.tenantID}, nil
	}
	found, err := s.store.TenantsSuspect(ctx, trigger.SuspectQuery{Since: s.store.Now()})
	return slices.Sorted(slices.Values(found.Troubled)), err
}

// read visits each tenant's oldest rows, because those were tried first.
func (s delayScan) read(ctx context.Context, tenants []string, visit failures.Visit, filters ...trigger.EffectFilter) (cut bool, _ error) {
	total := 0
	for _, id := range tenants {
		if total >= delaysPerFleet {
			return true, nil
		}
		for _, filter := range filters {
			rows, err := s.store.EffectList(ctx, trigger.EffectQuery{TenantID: id, EffectFilter: filter, Limit: delaysPerState}.Select(trigger.ViewDelay).WithMembers())
			if err != nil {
				return false, err
			}
			for i := range rows {
				visit(&rows[i])
			}
			total += len(rows)
			cut = cut || len(rows) == delaysPerState
		}
	}
	return cut, nil
}
