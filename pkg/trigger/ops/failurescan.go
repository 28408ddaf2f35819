package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of a failureScan, in rows.
const (
	failuresPerList   = 500
	failuresPerCount  = 5000
	failuresPerTenant = 20_000
	failuresPerFleet  = 500_000
)

// ReadFailures groups the failed effects of a tenant by their causes. If tenantID is empty, it covers all tenants, and
// the filter has the names of its bot and subscription. It reads up to 20,000 effects of a tenant, and 500,000 in all.
// It also counts the launches that wait for a failing receiver, unless the filter has another reason than exhausted.
func ReadFailures(ctx context.Context, store trigger.Store, tenantID string, filter trigger.EffectFilter) (*Failures, error) {
	found, err := readFailed(ctx, store, tenantID, filter)
	if err != nil || (filter.Reason != "" && filter.Reason != trigger.ReasonExhausted) {
		return found, err
	}
	filter.State = ""
	filter.Reason = ""
	tally, err := readOutages(ctx, store, tenantID, filter)
	if err != nil {
		return nil, err
	}
	found.Outages = tally.result(0)
	return found, nil
}

func readFailed(ctx context.Context, store trigger.Store, tenantID string, filter trigger.EffectFilter) (_ *Failures, err error) {
	filter.State = trigger.StateFailed
	filter.Unresolved = true
	tally := newFailureTally(store)
	scan := failureScan{outbox: store, filter: filter, visit: tally.add}
	if tenantID == "" {
		err = scan.fleet(ctx)
	} else {
		err = scan.tenant(ctx, tenantID)
	}
	if err != nil {
		return nil, fmt.Errorf("list the causes of failures: %w", err)
	}
	tally.cut = scan.stoppedAfter != "" || len(scan.cutTenants) > 0
	return tally.result(), nil
}

// fleetNames selects rows by the names of their bot and subscription, whose ids differ in each tenant.
type fleetNames struct{ bot, subscription string }

// takeNames moves the names out of a filter for all tenants.
func takeNames(filter *trigger.EffectFilter) fleetNames {
	names := fleetNames{filter.BotID, filter.SubscriptionID}
	filter.BotID = ""
	filter.SubscriptionID = ""
	return names
}

func (n fleetNames) accept(row *trigger.Effect) bool {
	is := func(id, name string) bool { return name == "" || name == id || name == tracker.NameOf(id) }
	return is(row.BotID, n.bot) && is(row.SubscriptionID, n.subscription)
}

// failureScan visits failed rows, one tenant after the other, and keeps only one page in memory.
type failureScan struct {
	outbox trigger.EffectOutbox
	filter trigger.EffectFilter
	visit  func(context.Context, *failures.Batch) error

	names fleetNames
	rows  int
	// cutTenants have more rows than were visited. No tenant after stoppedAfter was visited, if that is set.
	cutTenants   []string
	stoppedAfter string
}

func (s *failureScan) fleet(ctx context.Context) (err error) {
	s.names = takeNames(&s.filter)
	tenantID := ""
	for s.rows < failuresPerFleet {
		if tenantID, err = s.advance(ctx, tenantID); err != nil || tenantID == "" {
			return err
		}
		if err := s.tenant(ctx, tenantID); err != nil {
			return err
		}
	}
	s.stoppedAfter = tenantID
	return nil
}

// advance returns the next tenant whose rows have to be listed; "" if there is none.
func (s *failureScan) advance(ctx context.Context, after string) (string, error) {
	if counter := storeports.Of(s.outbox).Failures; counter != nil {
		return s.countPage(ctx, counter, after)
	}
	rows, err := s.outbox.EffectsOfFleet(ctx, s.filter, after, 1)
	if len(rows) == 0 {
		return "", err
	}
	return rows[0].TenantID, err
}

// countPage visits the tenants that one command counts completely. It returns the tenant in which a full page ends.
func (s *failureScan) countPage(ctx context.Context, counter failures.Counter, after string) (incomplete string, _ error) {
	batches, err := counter.FailuresOfFleet(ctx, s.filter, after, failuresPerCount)
	if err != nil {
		return "", err
	}
	rows := 0
	for i := range batches {
		rows += batches[i].Count
	}
	if rows == failuresPerCount {
		incomplete = batches[len(batches)-1].Row.TenantID
	}
	for i := range batches {
		if batches[i].Row.TenantID == incomplete {
			break
		}
		if err := s.add(ctx, &batches[i]); err != nil {
			return "", err
		}
	}
	return incomplete, nil
}

func (s *failureScan) tenant(ctx context.Context, id string) error {
	q := trigger.EffectQuery{TenantID: id, EffectFilter: s.filter, Newest: true, Limit: failuresPerList}.Select(trigger.ViewSummary)
	var batch failures.Batch
	limit := &rowscan.Limit{Pages: failuresPerTenant / failuresPerList}
	for row, err := range rowscan.Each(ctx, s.outbox, q, limit) {
		if err != nil {
			return err
		}
		batch = failures.Of(row)
		if err := s.add(ctx, &batch); err != nil {
			return err
		}
	}
	if !limit.Reached {
		return ctx.Err()
	}
	s.cutTenants = append(s.cutTenants, id)
	return nil
}

func (s *failureScan) add(ctx context.Context, batch *failures.Batch) error {
	s.rows += batch.Count
	if !s.names.accept(&batch.Row) {
		return nil
	}
	return s.visit(ctx, batch)
}
