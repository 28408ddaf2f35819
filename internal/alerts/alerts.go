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
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/internal/service/capability"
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
	ledgerID = "problems"
)

// Params configures a Watcher. All fields are required.
type Params struct {
	Store  trigger.Store
	Health *ops.Health
	Relay  *board.Relay
	Logger zerolog.Logger
	// PagesURL returns the address of the web UI.
	PagesURL func() string
}

// Watcher checks the tenants that have a trigger for problems. Every replica runs one.
type Watcher struct {
	*loop.Loop
	p      Params
	store  *capability.Store
	screen screenState
	// suspected has the time of each tenant's latest Suspect.
	suspected cache.Map[string, time.Time]
}

// New returns a watcher that is ready to Start.
func New(p Params) *Watcher {
	w := &Watcher{p: p, store: capability.Adapt(p.Store)}
	// The delay lets polls and runners catch up after a restart.
	w.Loop = loop.New(loop.Config{Logger: p.Logger, Interval: interval, Delay: interval, Failed: "alerts: a round failed; will retry"}, w.round)
	return w
}

// round checks those of the tenants that may have a problem, and returns the first error.
func (w *Watcher) round(ctx context.Context) error {
	tenants, err := w.store.TenantsAlerted(ctx)
	if err != nil {
		return fmt.Errorf("list the tenants with alerts: %w", err)
	}
	suspects, suspectsErr := w.suspects(ctx, tenants)
	if suspectsErr != nil {
		suspects = tenants // a query that keeps failing must not silence the alerts
	}
	var checks errgroup.Group
	checks.SetLimit(tenantsAtOnce)
	for _, id := range suspects {
		checks.Go(func() error {
			err := task.Run(nil, func() error { return w.check(ctx, id) })
			if err == nil || errors.Is(err, tracker.ErrConflict) { // another replica was faster
				return nil
			}
			return fmt.Errorf("announce the problems of %s: %w", id, err)
		})
	}
	return cmp.Or(suspectsErr, checks.Wait())
}

// check announces what has changed in a tenant. It reads the ledger before the problems, so that an older view
// of them never replaces a newer one.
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
		return nil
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
	incidents, err := w.p.Health.Incidents(ctx, tenantID, slices.DeleteFunc(slices.Clone(ledger.Problems), isCleared))
	if err != nil {
		return err
	}
	u := update{ProblemLedger: ledger, tenantID: tenantID, page: w.p.PagesURL() + "/w/" + tenantID + "/attention", now: now}
	u.apply(incidents)
	receipt.Problems = ledger
	receipt.At = now
	if err := w.save(ctx, receipt); err != nil || len(ledger.Pending) == 0 {
		return err
	}
	if _, err := w.p.Relay.Append(ctx, tenantID, ledger.Pending, read); err != nil {
		return err
	}
	ledger.Pending = nil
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
