package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// reapLease is a reaper's lease on a tenant. For the last reapMargin of it, which is
	// longer than any operation, the reaper sends nothing more.
	reapLease  = 2 * time.Minute
	reapMargin = 30 * time.Second
	reapPage   = 500
	reapEvery  = 15 * time.Second
	// reapAfterLease is how long after the end of a worker's lease a tenant's data is removed.
	reapAfterLease = 3 * time.Minute
	// reapQuietDefault is how long no new data may have appeared before the tenant itself
	// is removed. It is longer than any operation with its retries.
	reapQuietDefault = 30 * time.Second
	// ReapAfterDefault is how long after a tenant was marked its data is removed. It is
	// longer than a worker's default lease and a request, so everything that was in flight has ended by
	// then.
	ReapAfterDefault = 2*time.Minute + reapAfterLease
)

// Reaper removes the data of tenants that are being deleted, and then the tenants.
// It works in pages, and starts over after a crash. Any number of reapers may run;
// one is preferred, and a lease on the tenant keeps the others away.
type Reaper struct {
	*loop.Loop

	Store interface {
		trigger.Tables
		trigger.Clock
		TenantPurge(ctx context.Context, tenantID string, limit int) (int, error)
	}
	Logger       zerolog.Logger
	After, Quiet time.Duration // ReapAfterDefault and 30 seconds if 0

	// leases are this reaper's latest leases, by the id of the tenant.
	leases map[string]reapLeased
}

// NewReaper returns a reaper for replicas whose workers have the given lease.
func NewReaper(s trigger.Store, m *Membership, lease time.Duration) *Reaper {
	r := &Reaper{Store: s, Logger: m.Logger, After: lease + reapAfterLease}
	r.Loop = loop.New(loop.Config{
		Logger: m.Logger, Interval: reapEvery, Failed: "reaper: a round failed; will retry",
		Task: "reaper", Prefers: m.Prefers, Delay: loop.Jitter(reapEvery),
	}, r.Reap)
	return r
}

// reapLeased is a reaper's lease on a tenant.
type reapLeased struct {
	revision   int64 // of the tenant
	until      time.Time
	cleanSince time.Time // passes have found no data since then; zero if the last one found some
}

// Reap goes once over all tenants that are being deleted, also if some of them
// fail. It is not safe for concurrent use.
func (r *Reaper) Reap(ctx context.Context) error {
	deleting, err := r.Store.TenantsDeleting(ctx)
	errs := []error{err}
	for i := range deleting {
		if ctx.Err() != nil {
			break
		}
		if err := r.tenant(ctx, &deleting[i]); err != nil {
			errs = append(errs, fmt.Errorf("delete tenant %s: %w", deleting[i].ID, err))
		}
	}
	return errors.Join(errs...)
}

// errReapLease ends a pass that takes too long. The next one continues.
var errReapLease = errors.New("the lease is about to expire")

func (r *Reaper) tenant(ctx context.Context, marked *trigger.Tenant) error {
	// Without a lease, a slow reaper could remove the data of a new tenant with the same
	// id.
	now := r.Store.Now()
	had := r.leases[marked.ID]
	if had.revision != marked.Revision || !had.until.Equal(marked.ReapUntil) {
		had = reapLeased{} // leased by another reaper since, or a new tenant with this id
		if now.Before(marked.ReapUntil) {
			return nil
		}
	}
	// End the pass before the lease ends.
	ctx, cancel := context.WithTimeout(ctx, reapLease-reapMargin)
	defer cancel()
	t := *marked
	t.Revision, t.UpdatedAt, t.ReapUntil = t.Revision+1, now, now.Add(reapLease)
	switch err := r.Store.Tenants().Save(ctx, &t); {
	case errors.Is(err, tracker.ErrConflict): // another reaper was faster
		return nil
	case err != nil:
		return err
	}
	if r.leases == nil {
		r.leases = make(map[string]reapLeased)
	}
	r.leases[t.ID] = reapLeased{revision: t.Revision, until: t.ReapUntil}
	// The replica that marked the tenant may have died before it had stopped everything.
	active := TenantQuiesce(ctx, r.Store, &t)
	if now.Before(t.DeletingAt.Add(cmp.Or(r.After, ReapAfterDefault))) {
		return active
	}
	// If a damaged document has prevented that, the pass removes it.
	found, err := r.pass(ctx, &t)
	switch {
	case errors.Is(err, errReapLease):
		return active
	case err != nil || active != nil:
		return errors.Join(active, err)
	case found > 0:
		return nil
	}
	if had.cleanSince.IsZero() || now.Sub(had.cleanSince) < cmp.Or(r.Quiet, reapQuietDefault) {
		if had.cleanSince.IsZero() {
			had.cleanSince = now
		}
		r.leases[t.ID] = reapLeased{t.Revision, t.ReapUntil, had.cleanSince}
		return nil
	}
	if err := r.remove(ctx, &t); err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	delete(r.leases, t.ID)
	r.Logger.Info().Str("tenant", t.ID).Msg("tenant deleted")
	return nil
}

// pass deletes the tenant's data, and returns how many documents it found.
func (r *Reaper) pass(ctx context.Context, t *trigger.Tenant) (found int, err error) {
	for {
		if r.Store.Now().After(t.ReapUntil.Add(-reapMargin)) {
			return found, errReapLease
		}
		n, err := r.Store.TenantPurge(ctx, t.ID, reapPage)
		found += n
		if err != nil || n < reapPage {
			return found, err
		}
	}
}

// remove deletes the tenant, after its pauses: these would apply to a new tenant with the
// same id.
func (r *Reaper) remove(ctx context.Context, t *trigger.Tenant) error {
	pauses, err := r.Store.Pauses().List(ctx, "")
	if err != nil {
		return err
	}
	for i := range pauses {
		if pauses[i].TenantID != t.ID {
			continue
		}
		if err := r.Store.Pauses().Delete(ctx, "", trigger.KeyOf(&pauses[i]).ID, pauses[i].Revision); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
	return r.Store.Tenants().Delete(ctx, "", t.ID, t.Revision)
}

// deleteAll deletes all documents of a tenant, also those that are being edited.
func deleteAll[T any](ctx context.Context, table trigger.Table[T], tenantID string) error {
	for range retry.Attempts(ctx) {
		all, err := table.List(ctx, tenantID)
		if err != nil || len(all) == 0 {
			return err
		}
		for i := range all {
			k := trigger.KeyOf(&all[i])
			if err := table.Delete(ctx, tenantID, k.ID, k.Revision); err != nil && !errors.Is(err, tracker.ErrConflict) && !errors.Is(err, tracker.ErrNotFound) {
				return err
			}
		}
	}
	return fmt.Errorf("delete all %T of %s: still changing after %d attempts", *new(T), tenantID, retry.Max)
}

// TenantQuiesce stops all activity of a tenant that is being deleted. It pauses the
// launches, revokes the tokens, deletes hooks and projections, and disables
// subscriptions. It may be called again at any time.
func TenantQuiesce(ctx context.Context, store interface {
	trigger.Tables
	trigger.Clock
}, t *trigger.Tenant,
) error {
	now := store.Now()
	err := store.Pauses().Save(ctx, &trigger.Pause{TenantID: t.ID, By: "deletion", Note: "the tenant is being deleted", At: now, Revision: 1})
	if err != nil && !errors.Is(err, tracker.ErrConflict) { // a conflict: it is paused
		return err
	}
	if err := store.TokensRevoke(ctx, t.ID, now); err != nil {
		return err
	}
	if err := deleteAll(ctx, store.Hooks(), t.ID); err != nil {
		return err
	}
	subs, err := store.Subscriptions().List(ctx, t.ID)
	if err != nil {
		return err
	}
	for i := range subs {
		if s := subs[i]; !s.Disabled {
			s.Disabled, s.Revision, s.UpdatedAt = true, s.Revision+1, now
			if err := store.Subscriptions().Save(ctx, &s); err != nil {
				return err
			}
		}
	}
	return deleteAll(ctx, store.Projections(), t.ID)
}
