package alerts

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// screenAllEvery bounds how long a wrong configuration stays unnoticed if it was saved without an audit entry.
	screenAllEvery = time.Hour
	// screensAtOnce is large, so that the tenants share their reads.
	screensAtOnce = 100
	// recentOverlap covers the time between an audit entry and its change, and between a document's time and its write.
	recentOverlap = trigger.StoreTimeoutDefault
	// overdueAfter is less than the delay at which a poll becomes a problem.
	overdueAfter = 30 * time.Second
)

// screenState records which configurations a watcher has screened. A new watcher screens all of them, because it
// may have missed a change, or have another seal key than its predecessor.
type screenState struct {
	at, allAt time.Time
	// misconfigured has, for each tenant with alerts, whether its latest screening has found a problem.
	misconfigured map[string]bool
}

// suspectedMax bounds the tenants whose Suspect is remembered.
const suspectedMax = 10_000

// Suspect has the next rounds screen a tenant whose problem no SuspectIndex shows. If this replica dies first, its
// successor screens all tenants.
func (w *Watcher) Suspect(tenantID string) { w.suspected.Put(tenantID, w.p.Store.Now(), suspectedMax) }

// suspects returns those of the tenants that need a check. It sends no command for an idle, healthy tenant (T6).
func (w *Watcher) suspects(ctx context.Context, tenants []string) ([]string, error) {
	index := w.store.Suspects
	if index == nil || len(tenants) == 0 {
		w.screen = screenState{}
		return tenants, nil
	}
	next := screenState{at: w.p.Store.Now(), allAt: w.screen.allAt}
	query := trigger.SuspectQuery{Since: w.screen.at.Add(-recentOverlap), OverdueBefore: next.at.Add(-overdueAfter)}
	if next.at.Sub(next.allAt).Abs() >= screenAllEvery {
		w.screen.misconfigured = nil
		next.allAt = next.at
		query.Since = next.at
	}
	found, err := index.TenantsSuspect(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("find the tenants that may have a problem: %w", err)
	}
	others, err := w.pausedOrRejected(ctx)
	if err != nil {
		return nil, err
	}
	troubled := setOf(slices.Concat(found.Troubled, others))
	changed := setOf(found.Changed)
	for _, id := range tenants {
		if at, _ := w.suspected.Get(id); at.After(query.Since) {
			changed[id] = true
		}
	}
	if changed[""] { // the audit entry of a call without a tenant, such as an admin's apply, which can change any
		changed = setOf(tenants)
	}
	next.misconfigured = w.screenConfigurations(ctx, tenants, changed)
	w.screen = next
	return slices.DeleteFunc(slices.Clone(tenants), func(id string) bool { return !troubled[id] && !next.misconfigured[id] }), nil
}

// pausedOrRejected returns the tenants with a paused bot, or with rejected or stuck documents in an outbox.
func (w *Watcher) pausedOrRejected(ctx context.Context) (ids []string, err error) {
	pauses, err := trigger.ReadPauses(ctx, w.p.Store.Pauses(), w.p.Store.Now())
	if err != nil {
		return nil, fmt.Errorf("read the pauses: %w", err)
	}
	for i := range pauses {
		if pauses[i].BotID != "" {
			ids = append(ids, pauses[i].TenantID)
		}
	}
	rejected, err := ops.OutboxTroubles(ctx, w.p.Store, "", false)
	for i := range rejected {
		ids = append(ids, rejected[i].Tenant)
	}
	return ids, err
}

// screenConfigurations reports for each tenant whether its configuration has a problem. It reads only those that
// are new, have changed, or had a problem before. An error counts as a problem, so the check reports it.
func (w *Watcher) screenConfigurations(ctx context.Context, tenants []string, changed map[string]bool) map[string]bool {
	var mu sync.Mutex
	var screens errgroup.Group
	screens.SetLimit(screensAtOnce)
	misconfigured := make(map[string]bool, len(tenants))
	record := func(id string, wrong bool) {
		mu.Lock()
		defer mu.Unlock()
		misconfigured[id] = wrong
	}
	for _, id := range tenants {
		if wrong, known := w.screen.misconfigured[id]; known && !wrong && !changed[id] {
			record(id, false)
			continue
		}
		screens.Go(func() error {
			var wrong bool
			err := task.Run(nil, func() (err error) {
				wrong, err = w.p.Health.Misconfigured(ctx, id)
				return err
			})
			record(id, wrong || err != nil)
			return nil
		})
	}
	_ = screens.Wait()
	return misconfigured
}

func setOf(ids []string) map[string]bool {
	set := make(map[string]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}
