package pgreader

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	// A read ends at the first of these limits. No read begins while the pages in progress have as much as readsAtOnce.
	readRows    = 200
	readBytes   = 4 << 20
	readsAtOnce = 3
	// collectsMax is how many calls of Collect fill one read.
	collectsMax = readRows / pgoutbox.CollectMax
	// pagePatience is how long other tenants wait for a slow page, which then continues in the background.
	pagePatience = 500 * time.Millisecond
	// finishTimeout limits how long a replica that stops tries to delete the rows that it has applied.
	finishTimeout = 2 * time.Second
)

// pages has the pages whose results are not stored yet. Only the reading loop uses it.
type pages struct {
	// byTenant has at most one page for each tenant, so that a card's changes apply in sequence.
	byTenant map[string]*page
	running  sync.WaitGroup
	// behind is set if the latest read may have left rows in the outbox.
	behind bool
}

// hasRoom reports whether a further read keeps the memory within its bound.
func (p *pages) hasRoom() bool {
	rows, bytes := 0, 0
	for _, page := range p.byTenant {
		rows += len(page.rows)
		bytes += sizeOf(page.rows)
	}
	return rows < readsAtOnce*readRows && bytes < readsAtOnce*readBytes
}

func sizeOf(rows []pgoutbox.Row) (bytes int) {
	for i := range rows {
		bytes += len(rows[i].Change)
	}
	return bytes
}

// step collects, reads and applies some changes, and reports whether more are waiting.
func (r *Reader) step(ctx context.Context) (more bool, _ error) {
	if err := r.settle(ctx); err != nil || !r.pages.hasRoom() {
		return false, err
	}
	skip := slices.AppendSeq(r.waitingTenants(ctx), maps.Keys(r.pages.byTenant))
	hasChanges := r.pages.behind // the outbox is emptied first, because tenants take turns only in Collect
	if !hasChanges {
		var err error
		if hasChanges, more, err = r.collect(ctx, skip); err != nil {
			return false, err
		}
	}
	if !hasChanges {
		return more, nil
	}
	more = more || r.pages.behind
	r.pages.behind = false
	rows, err := r.Database.Read(ctx, readRows, readBytes, skip)
	if err != nil {
		return false, err
	}
	r.pages.behind = len(rows) == readRows || sizeOf(rows) > readBytes/2
	r.applyAll(ctx, rows)
	if err := r.settle(ctx); err != nil {
		return false, err
	}
	return more || r.pages.behind, nil
}

// collect fills the outbox for one read. more is set if there is a backlog of notes. A few notes wait for the next poll.
func (r *Reader) collect(ctx context.Context, skip []string) (hasChanges, more bool, _ error) {
	handled := 0
	for range collectsMax {
		collected, err := r.Database.Collect(ctx, skip)
		if err != nil || collected.Handled == 0 {
			return collected.HasChanges, false, err
		}
		hasChanges = collected.HasChanges
		handled += collected.Handled
	}
	return hasChanges, handled >= pgoutbox.CollectMax, nil
}

// applyAll starts a page for each tenant of a read, and waits for them for a while. They share the store's commands.
func (r *Reader) applyAll(ctx context.Context, rows []pgoutbox.Row) {
	started := make(map[string]*page)
	for _, row := range rows {
		if started[row.TenantID] == nil {
			started[row.TenantID] = &page{Reader: r, tenantID: row.TenantID, ended: make(chan struct{})}
		}
		started[row.TenantID].rows = append(started[row.TenantID].rows, row)
	}
	maps.Copy(r.pages.byTenant, started)

	waiting, stopWaiting := context.WithTimeout(ctx, pagePatience)
	var cohort batch.Cohort
	var tasks []func()
	for _, p := range started { // all join before the first one runs
		ctx, leave := cohort.Join(ctx)
		tasks = append(tasks, func() {
			p.fail(task.Run(&r.Logger, func() error { return p.apply(ctx) }))
			leave()
			isLate := waiting.Err() != nil
			close(p.ended)
			if isLate {
				r.reading.Wake()
			}
		})
	}
	for _, run := range tasks {
		r.pages.running.Go(task.Guard(&r.Logger, run))
	}
	defer stopWaiting()
	for _, p := range started {
		select {
		case <-p.ended:
		case <-waiting.Done():
			return
		}
	}
}

// settle stores the results of the pages that have ended. After an error, their rows are read again.
func (r *Reader) settle(ctx context.Context) error {
	var all results
	for tenantID, p := range r.pages.byTenant {
		select {
		case <-p.ended:
		default:
			continue
		}
		delete(r.pages.byTenant, tenantID)
		all.add(p.results)
		r.noteEnd(p)
	}
	for _, row := range all.outOfStep {
		if err := r.Database.Repair(ctx, row.ID, row.appliedUntil); err != nil {
			return err
		}
		r.repaired.Add(1)
		r.Logger.Info().Str("tenant", row.TenantID).Str("card", tracker.KeyPrefix+row.Key).Msg("postgres: the versions of a card differ; importing it")
	}
	for _, rejection := range all.rejected {
		if err := r.Database.Reject(ctx, rejection.id, rejection.reason); err != nil {
			return err
		}
		r.rejected.Add(1)
		r.survey.outdated.Store(true)
	}
	if len(all.done) == 0 {
		return nil
	}
	if err := r.Database.Done(ctx, all.done); err != nil { // last, because an applied board retries its rejected cards
		return err
	}
	r.applied.Add(int64(len(all.done)))
	r.survey.noteProgress()
	return nil
}

// finishPages waits for the pages in progress, whose context has ended, and stores their results.
func (r *Reader) finishPages(ctx context.Context) {
	r.pages.running.Wait()
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	_ = r.settle(ctx) // or the next reader finds repeats
}
