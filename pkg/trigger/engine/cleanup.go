package engine

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// cleanupEvery is how often a clean-up is retried, and cleanupFor for how long.
	cleanupEvery = time.Second
	cleanupFor   = time.Hour
	// cleanupsMax is how many clean-ups are retried at the same time.
	cleanupsMax = 1000
	// claimSearches is how often the rows of a failed claim are searched for. Its write may become
	// visible only some time after the database responds again.
	claimSearches = 4
)

// cleanUp calls try in the background until it reports success or the worker stops. A clean-up usually
// follows an error of the database, so its first attempt is likely to fail too. Leases and timeouts
// remain the fallback. The caller must be part of the run: its loop, an attempt, or after run.enter.
func (w *EffectWorker) cleanUp(run *workerRun, try func(ctx context.Context) (done bool)) {
	if w.cleanups.Add(1) > cleanupsMax {
		w.cleanups.Add(-1)
		return
	}
	w.background(func() {
		defer w.cleanups.Add(-1)
		for began := time.Now(); time.Since(began) < cleanupFor; {
			last := run.loop.Err() != nil
			ctx, cancel := context.WithTimeout(run.attempts, cmp.Or(w.storeTimeout, trigger.StoreTimeoutDefault))
			done := false
			task.Guard(&w.Logger, func() { done = try(ctx) })()
			cancel()
			if done || last {
				return
			}
			select {
			case <-run.loop.Done():
			case <-time.After(cleanupEvery):
			}
		}
	})
}

// releaseClaim hands back the rows of a claim that failed, except those that are being executed. The
// store may have claimed them, and they would wait for their lease and, after a failover, for a second one
// (W4, lost leases).
func (w *EffectWorker) releaseClaim(run *workerRun, lane rows.Lane, claimID string, executing []trigger.Effect) {
	searches := 0
	w.cleanUp(run, func(ctx context.Context) bool {
		claimed, err := w.claimedBy(ctx, lane.TenantID, claimID)
		if err != nil {
			return false
		}
		var settles sync.WaitGroup
		for _, row := range claimed {
			if slices.ContainsFunc(executing, func(e trigger.Effect) bool { return e.ID == row.ID }) {
				continue
			}
			w.stats.claimed.Add(1)
			settles.Go(task.Guard(&w.Logger, func() {
				w.execute(run, attempt{lane: lane, row: row, claimedAt: time.Now(), noSlot: true})
			}))
		}
		settles.Wait()
		searches++
		return searches == claimSearches
	})
}

// claimedBy returns the rows that a claim holds.
func (w *EffectWorker) claimedBy(ctx context.Context, tenantID, claimID string) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateClaimed}}.Select(trigger.ViewStatus)
	var ids []string
	for row, err := range rows.Each(ctx, w.Outbox, q) {
		if err != nil {
			return nil, err
		}
		if row.ClaimID == claimID {
			ids = append(ids, row.ID)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	found, err := w.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids})
	// Another worker may have taken a row over between the two reads.
	return slices.DeleteFunc(found, func(row trigger.Effect) bool { return row.ClaimID != claimID || row.State != trigger.StateClaimed }), err
}
