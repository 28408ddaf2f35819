package pgreader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// A tenant whose changes can't be applied is retried after a tenth of its wait so far, within these limits.
	retryMin = time.Second
	retryMax = 5 * time.Second
	// fedLasts is how long the reader trusts its list of the tenants that PostgreSQL feeds.
	fedLasts    = 10 * time.Minute
	tenantsPage = 500
	// provisionEvery is how often the reader looks for new offers and requests. A change of a missing tenant makes it look at once.
	provisionEvery = 5 * time.Second
)

var errNoTenant = errors.New("triggerd lacks the tenant")

// tenantWaits has the tenants whose changes stay in PostgreSQL for now. Only the reading loop uses it.
type tenantWaits map[string]tenantWait

type tenantWait struct {
	since, retryAt time.Time
	// isMissing is set if triggerd lacks the tenant. Otherwise the store has failed.
	isMissing bool
}

func (w tenantWait) next(now time.Time) tenantWait {
	if w.since.IsZero() {
		w.since = now
	}
	w.retryAt = now.Add(retry.Growing(now.Sub(w.since), retryMin, retryMax))
	return w
}

// noteEnd makes a page's tenant wait if rows are left, because they would fill the next read.
func (r *Reader) noteEnd(p *page) {
	if p.err == nil {
		delete(r.waits, p.tenantID)
		return
	}
	wait := r.waits[p.tenantID].next(time.Now())
	wait.isMissing = errors.Is(p.err, errNoTenant)
	r.waits[p.tenantID] = wait
	if wait.isMissing {
		r.provisioning.Wake()
		r.survey.outdated.Store(true)
	} else if !errors.Is(p.err, context.Canceled) {
		r.Logger.Warn().Err(p.err).Str("tenant", p.tenantID).Msg("postgres: a tenant's changes could not be applied; will retry")
	}
}

// provision works until nothing is left. It leaves a failure of the database to the reading loop, which reports it.
func (r *Reader) provision(ctx context.Context) (err error) {
	for more := r.Provision != nil; more && r.holdsLease(); {
		var failed error
		if more, failed = r.Provision(ctx); isOfDatabase(failed) {
			break
		}
		err = cmp.Or(err, failed)
	}
	return err
}

// waitingTenants returns the tenants to skip. It looks for the missing ones in the store, so their rows are not read in vain.
func (r *Reader) waitingTenants(ctx context.Context) (ids []string) {
	now := time.Now()
	var missing []string
	for id, wait := range r.waits {
		if wait.isMissing && !wait.retryAt.After(now) {
			missing = append(missing, id)
			r.waits[id] = wait.next(now)
		}
	}
	found, _ := r.usableTenants(ctx, missing) // after an error, they wait for the next look
	for id, wait := range r.waits {
		switch {
		case found[id] != nil:
			delete(r.waits, id)
		case wait.retryAt.After(now):
			ids = append(ids, id)
		}
	}
	return ids
}

// usableTenants returns those of the tenants that exist, and are not being deleted.
func (r *Reader) usableTenants(ctx context.Context, ids []string) (map[string]*trigger.Tenant, error) {
	tenants, err := storeports.GetMany(ctx, r.Store.Tenants(), "", ids)
	if err != nil {
		return nil, fmt.Errorf("read the tenants: %w", err)
	}
	byID := make(map[string]*trigger.Tenant, len(tenants))
	for i := range tenants {
		if tenants[i].DeletingAt.IsZero() {
			byID[tenants[i].ID] = &tenants[i]
		}
	}
	return byID, nil
}

// markFed records that PostgreSQL feeds a tenant, so that its timers wait for PostgreSQL on every replica. Call it
// before applying the tenant's first change.
func (r *Reader) markFed(ctx context.Context, tenantID string) (err error) {
	for range retry.Attempts(ctx) {
		var found map[string]*trigger.Tenant
		if found, err = r.usableTenants(ctx, []string{tenantID}); err != nil {
			return err
		}
		tenant := found[tenantID]
		if tenant == nil {
			r.fed.set(tenantID, false)
			return errNoTenant
		}
		if !tenant.Postgres {
			tenant.Postgres = true
			tenant.Revision++
			err = r.Store.Tenants().Save(ctx, tenant)
		}
		if err == nil {
			r.fed.set(tenantID, true)
			return nil
		}
		if !errors.Is(err, tracker.ErrConflict) {
			break
		}
	}
	return fmt.Errorf("record that PostgreSQL feeds the tenant: %w", errors.Join(err, ctx.Err()))
}

// fedTenants caches which tenants have trigger.Tenant.Postgres, so that a survey reads only those on which the two
// sides differ.
type fedTenants struct {
	mu     sync.Mutex
	ids    map[string]bool
	readAt time.Time
}

func (f *fedTenants) set(id string, isFed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ids == nil {
		f.ids = make(map[string]bool)
	}
	if isFed {
		f.ids[id] = true
	} else {
		delete(f.ids, id)
	}
}

// outdate makes the next list read the store, in which another replica may have marked tenants.
func (f *fedTenants) outdate() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.readAt = time.Time{}
}

// list returns the ids in order. They may include deleted tenants.
func (f *fedTenants) list(ctx context.Context, tenants trigger.Table[trigger.Tenant]) ([]string, error) {
	f.mu.Lock()
	isOutdated := time.Since(f.readAt) > fedLasts
	if isOutdated {
		f.ids = nil
		f.readAt = time.Now()
	}
	f.mu.Unlock()
	for after := ""; isOutdated; {
		page, err := tenants.Page(ctx, "", after, tenantsPage)
		if err != nil {
			f.outdate()
			return nil, fmt.Errorf("read the tenants: %w", err)
		}
		for i := range page {
			if after = page[i].ID; page[i].Postgres {
				f.set(after, true)
			}
		}
		isOutdated = len(page) == tenantsPage
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.ids)), nil
}
