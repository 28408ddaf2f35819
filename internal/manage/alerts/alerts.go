// Package alerts emits one event when a problem opens, and one when it clears (W30, alerts).
//
// Package ops decides what a problem is. A tenant's ledger records what has been announced. One conditional
// write changes the ledger and stores the new events in it, so one replica wins, and any replica can append
// those events to the log after a crash.
package alerts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/manage/alerts/current"
	"github.com/triggerd/triggerd/internal/store/suspects"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	interval = 10 * time.Second
	// freshFor is how long the other replicas rely on one's check. It is less than the interval with jitter.
	freshFor      = 7 * time.Second
	tenantsAtOnce = 8
	// ledgerID is the id of the receipt that has a tenant's ledger.
	ledgerID = current.LedgerID
)

// Params configures a Watcher. All fields are required.
type Params struct {
	Store  trigger.Store
	Health *ops.Health
	Relay  *board.Relay
	Logger zerolog.Logger
	// PagesURL returns the address of the web UI.
	PagesURL func() string
	// UsesPostgres, if set, reports whether the replica reads an application's PostgreSQL, or would need to.
	UsesPostgres func() bool
}

// Watcher checks the tenants that have a trigger for problems. Every replica runs one.
type Watcher struct {
	*loop.Loop
	p      Params
	search suspects.Search
	// unchecked has the tenants of the latest search. It is true for those that have changed, until this watcher has
	// checked them.
	unchecked map[string]bool
	// suspected has the time of each tenant's latest Suspect.
	suspected cache.Map[string, time.Time]
}

// New returns a watcher that is ready to Start.
func New(p Params) *Watcher {
	w := &Watcher{p: p}
	// The delay lets polls and runners catch up after a restart.
	w.Loop = loop.New(loop.Config{Logger: p.Logger, Interval: interval, Delay: interval, Failed: "alerts: a round failed; will retry"}, w.round)
	return w
}

// round checks those of the tenants that may have a problem, and returns the first error.
func (w *Watcher) round(ctx context.Context) error {
	tenants, err := w.p.Store.TenantsAlerted(ctx)
	if err != nil {
		return fmt.Errorf("list the tenants with alerts: %w", err)
	}
	ids, suspectsErr := w.suspects(ctx, tenants)
	if suspectsErr != nil {
		ids = tenants // a query that keeps failing must not silence the alerts
	}
	checked := make([]bool, len(ids))
	var checks errgroup.Group
	checks.SetLimit(tenantsAtOnce)
	for i, id := range ids {
		checks.Go(func() error {
			err := task.Run(nil, func() error { return w.check(ctx, id) })
			checked[i] = err == nil
			if err == nil || errors.Is(err, tracker.ErrConflict) { // another replica was faster
				return nil
			}
			return fmt.Errorf("announce the problems of %s: %w", id, err)
		})
	}
	err = checks.Wait()
	for i, id := range ids {
		if checked[i] && w.unchecked[id] {
			w.unchecked[id] = false
		}
	}
	return cmp.Or(suspectsErr, err)
}

// check announces what has changed in a tenant. It reads the ledger before the problems, so that an older view
// of them never replaces a newer one. It returns tracker.ErrConflict if another replica has just checked the tenant.
func (w *Watcher) check(ctx context.Context, tenantID string) error {
	read := loop.WallTime()
	receipt, err := w.p.Store.Receipts().Get(ctx, tenantID, ledgerID)
	if errors.Is(err, tracker.ErrNotFound) {
		receipt = &trigger.Receipt{TenantID: tenantID, ID: ledgerID}
	} else if err != nil {
		return err
	}
	now := w.p.Store.Now()
	if now.Sub(receipt.At).Abs() < freshFor {
		return tracker.ErrConflict
	}
	triggers, err := w.triggers(ctx, tenantID)
	if err != nil || len(triggers) == 0 {
		return err
	}
	ledger := cmp.Or(receipt.Problems, &trigger.ProblemLedger{})
	if !slices.ContainsFunc(triggers, func(id string) bool { return slices.Contains(ledger.Triggers, id) }) {
		// None of them has heard of its problems.
		ledger = &trigger.ProblemLedger{Openings: ledger.Openings, OwnerOpenings: ledger.OwnerOpenings, MemberOpenings: ledger.MemberOpenings}
	}
	ledger.Triggers = triggers
	incidents, steadyUntil, err := w.p.Health.IncidentsUntil(ctx, tenantID, slices.DeleteFunc(slices.Clone(ledger.Problems), current.IsCleared))
	if err != nil {
		return err
	}
	u := update{ProblemLedger: ledger, tenantID: tenantID, page: w.p.PagesURL() + "/w/" + tenantID + "/attention", now: now, nextCheck: steadyUntil}
	u.apply(incidents)
	ledger.CheckAt = u.nextCheck
	if len(ledger.Pending) > 0 { // after a crash, another replica logs them
		ledger.CheckAt = now
	}
	receipt.Problems = ledger
	receipt.At = now
	if err := w.save(ctx, receipt); err != nil || len(ledger.Pending) == 0 {
		return err
	}
	if _, err := w.p.Relay.Append(ctx, tenantID, ledger.Pending, read); err != nil {
		return err
	}
	ledger.Pending = nil
	ledger.CheckAt = u.nextCheck
	return w.save(ctx, receipt)
}

func (w *Watcher) save(ctx context.Context, receipt *trigger.Receipt) error {
	receipt.Revision++
	return w.p.Store.Receipts().Save(ctx, receipt)
}

// triggers returns the ids of the tenant's enabled triggers for problems; none if it is being deleted.
func (w *Watcher) triggers(ctx context.Context, tenantID string) (ids []string, err error) {
	switch tenant, err := w.p.Store.Tenants().Get(ctx, "", tenantID); {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err != nil || !tenant.DeletingAt.IsZero():
		return nil, err
	}
	all, err := w.p.Store.Subscriptions().List(ctx, tenantID)
	for i := range all {
		if s := &all[i]; s.Alerts() && !s.Disabled {
			ids = append(ids, s.ID)
		}
	}
	return ids, err
}
