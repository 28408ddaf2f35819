package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/fair"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The announcer serves tenants concurrently, and each tenant's pages in order (T6, fair between tenants). Usually one
// read returns all due rows. If there are more, the announcer lists their ids, so that one tenant's backlog hides no
// other tenant. The key of each job is its tenant.

const (
	// stepInAfter is how long a row waits for the preferred replica.
	stepInAfter = 10 * time.Second
	pageSize    = 100
	// pagesMax bounds the reads of one call, so that the loop can stop.
	pagesMax = 100
	// listSize is how many ids one read of a backlog returns.
	listSize = 10_000
)

// preferred reports whether this replica announces first. Each minute another replica may be the preferred one, so
// that no run is lost because one replica can't reach the service that knows its state.
func (a *Announcer) preferred() bool {
	return a.Prefers == nil || a.Prefers(fmt.Sprint("announce ", a.Clock.Now().Unix()/60))
}

// dueNow returns the time up to which this replica announces rows. A replica that is not preferred leaves each row to
// the preferred one for stepInAfter.
func (a *Announcer) dueNow() (due time.Time, preferred bool) {
	if a.preferred() {
		return a.Clock.Now(), true
	}
	return a.Clock.Now().Add(-stepInAfter), false
}

// round begins to announce what is due.
func (a *Announcer) round(ctx context.Context) error {
	due, _ := a.dueNow()
	round := a.pool.Begin(ctx)
	search, omission := shards.AllowPartial(ctx)
	first, err := a.read(search, due)
	if err != nil {
		return err
	}
	recordRead := func() {
		if !omission.Happened() { // the bots of a missing shard's tenants can't report
			a.uptime.recordRead(a.Clock.Now(), a.Interval)
		}
	}
	recordRead()
	if len(first.rows) < pageSize {
		a.dispatch(ctx, round, first)
	} else {
		err = a.dispatchBacklog(ctx, round)
	}
	return errors.Join(err, round.Detach())
}

// Announce announces the rows that were marked at due or before, and waits for that. It may be called at any time.
func (a *Announcer) Announce(ctx context.Context, due time.Time) error {
	var errs []error
	for range pagesMax {
		p, err := a.read(ctx, due)
		if err != nil {
			return errors.Join(append(errs, err)...)
		}
		round := new(fair.Pool).Begin(ctx)
		a.dispatch(ctx, round, p)
		errs = append(errs, round.Wait())
		if len(p.rows) < pageSize || ctx.Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}

// read returns due rows of any tenants.
func (a *Announcer) read(ctx context.Context, due time.Time) (p page, err error) {
	p.readAt = loop.WallTime()
	p.rows, err = a.Outbox.EffectsUnannounced(ctx, due, pageSize)
	return p, err
}

// dispatch queues a job for each tenant that has rows in the result of read.
func (a *Announcer) dispatch(ctx context.Context, round *fair.Round, all page) {
	slices.SortFunc(all.rows, oldestFirst)
	for tenantID, ofTenant := range byTenant(all.rows).All() {
		round.Go(tenantID, tenantID, func() error { return a.serve(ctx, page{ofTenant, all.readAt}) })
	}
}

// backlogFronts has the id of each tenant's oldest due row, as a replica saw it at some time.
type backlogFronts struct {
	at  time.Time
	ids map[string]string
}

// dispatchBacklog queues a job for each page of each tenant that has no job yet. The rows of a long backlog are old
// even while the preferred replica works on them. So another replica takes only a tenant whose oldest row has stayed
// the same for stepInAfter.
func (a *Announcer) dispatchBacklog(ctx context.Context, round *fair.Round) error {
	due, preferred := a.dueNow() // again, because the round's first read may have waited for a shard that is down
	earlier := a.fronts
	if !preferred && time.Since(earlier.at) < stepInAfter {
		return nil
	}
	a.fronts = backlogFronts{at: time.Now(), ids: make(map[string]string)}
	except := round.SkipBusy()
	search, omission := shards.AllowPartial(ctx)
	for range pagesMax {
		listed, err := a.Outbox.EffectsDue(search, due, except, listSize)
		if err != nil {
			return err
		}
		for tenantID, ofTenant := range byTenant(listed).All() {
			except = append(except, tenantID)
			ids := make([]string, len(ofTenant))
			for i := range ofTenant {
				ids[i] = ofTenant[i].ID
			}
			a.fronts.ids[tenantID] = ids[0]
			if !preferred && earlier.ids[tenantID] != ids[0] {
				continue
			}
			for some := range slices.Chunk(ids, pageSize) {
				round.Go(tenantID, tenantID, func() error {
					// The next minute's replica continues, unless its searches would wait for a shard too.
					if preferred && !a.preferred() && !omission.Happened() {
						return nil
					}
					return a.serveListed(ctx, tenantID, some)
				})
			}
		}
		if len(listed) < listSize {
			break
		}
	}
	return nil
}

// serveListed reads some rows of a tenant, and serves those that are still due.
func (a *Announcer) serveListed(ctx context.Context, tenantID string, ids []string) error {
	readAt := loop.WallTime()
	listed, err := a.Runs.Outbox.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids}.Select(trigger.ViewWhole))
	if err != nil {
		return fmt.Errorf("read the due rows of %s: %w", tenantID, err)
	}
	now := a.Clock.Now()
	due := slices.DeleteFunc(listed, func(row trigger.Effect) bool {
		return row.AnnounceAt.IsZero() || row.AnnounceAt.After(now) || !slices.Contains(trigger.States(), row.State)
	})
	slices.SortFunc(due, oldestFirst)
	return a.serve(ctx, page{due, readAt})
}

func oldestFirst(x, y trigger.Effect) int {
	return cmp.Or(x.AnnounceAt.Compare(y.AnnounceAt), cmp.Compare(x.ID, y.ID))
}

func byTenant(all []trigger.Effect) *rows.Groups[string] {
	var tenants rows.Groups[string]
	for i := range all {
		tenants.Add(all[i].TenantID, &all[i])
	}
	return &tenants
}
