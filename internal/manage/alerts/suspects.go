package alerts

import (
	"context"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/suspects"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	// screensAtOnce is large, so that the tenants share their reads.
	screensAtOnce = 100
	// suspectedMax bounds the tenants whose Suspect is remembered.
	suspectedMax = 10_000
)

// Suspect has the next rounds look at a tenant whose problem no SuspectIndex shows. If this replica dies first, its
// successor looks at all tenants.
func (w *Watcher) Suspect(tenantID string) { w.suspected.Put(tenantID, w.p.Store.Now(), suspectedMax) }

// suspects returns those of the tenants that need a check. It sends no command for an idle tenant, whether or not that
// has an announced problem (T6). A new watcher looks at all tenants, because it may have missed a change, or have
// another seal key than its predecessor.
func (w *Watcher) suspects(ctx context.Context, tenants []string) (ids []string, _ error) {
	if len(tenants) == 0 {
		w.search = suspects.Search{}
		return tenants, nil
	}
	others, err := w.pausedOrRejected(ctx)
	if err != nil {
		return nil, err
	}
	if w.p.UsesPostgres != nil && w.p.UsesPostgres() {
		ofPostgres, err := ops.PostgresSuspects(ctx, w.p.Store, tenants)
		if err != nil {
			return nil, err
		}
		for id, text := range ofPostgres {
			others[id] += text
		}
	}
	found, err := w.search.Next(ctx, w.p.Store, w.p.Store.Now(), others)
	if err != nil {
		return nil, err
	}
	var toScreen []string
	unchecked := make(map[string]bool, len(tenants))
	for _, id := range tenants {
		waits, known := w.unchecked[id]
		suspectedAt, _ := w.suspected.Get(id)
		changed := !known || found.Changed(id) || suspectedAt.After(found.Since)
		unchecked[id] = waits || (changed && found.Troubled[id])
		if changed && !unchecked[id] {
			toScreen = append(toScreen, id)
		}
	}
	for _, id := range w.misconfigured(ctx, toScreen) {
		unchecked[id] = true
	}
	w.unchecked = unchecked
	for _, id := range tenants {
		if unchecked[id] || found.Due[id] {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// pausedOrRejected returns the tenants with a paused bot, or with rejected or stuck documents in an outbox. The text of
// each changes with those.
func (w *Watcher) pausedOrRejected(ctx context.Context) (map[string]string, error) {
	pauses, err := trigger.ReadPauses(ctx, w.p.Store.Pauses(), w.p.Store.Now())
	if err != nil {
		return nil, fmt.Errorf("read the pauses: %w", err)
	}
	texts := make(map[string]string)
	for i := range pauses {
		if p := &pauses[i]; p.BotID != "" {
			texts[p.TenantID] += fmt.Sprintln(p.BotID, p.Revision, p.At.UnixMilli())
		}
	}
	rejected, err := ops.OutboxTroubles(ctx, w.p.Store, "", false)
	for i := range rejected {
		t := &rejected[i]
		texts[t.Tenant] += fmt.Sprintln(t.Kind, t.Count, t.Document, t.Cause)
	}
	return texts, err
}

// misconfigured returns those of the tenants whose configuration has a problem. An error counts as a problem, so the
// check reports it.
func (w *Watcher) misconfigured(ctx context.Context, tenants []string) (ids []string) {
	var mu sync.Mutex
	var screens errgroup.Group
	screens.SetLimit(screensAtOnce)
	for _, id := range tenants {
		screens.Go(func() error {
			var wrong bool
			err := task.Run(nil, func() (err error) {
				wrong, err = w.p.Health.Misconfigured(ctx, id)
				return err
			})
			if wrong || err != nil {
				mu.Lock()
				defer mu.Unlock()
				ids = append(ids, id)
			}
			return nil
		})
	}
	_ = screens.Wait()
	return ids
}
