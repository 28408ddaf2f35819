package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bulkRateDefault is the default of DeadLetters.BulkRate.
const bulkRateDefault = 100

// bulkPage is the number of rows after which a bulk decision saves its progress.
const bulkPage = 10

// bulkSample is the number of ids in Bulk.Sample.
const bulkSample = 10

// bulkListPage is the number of rows that BulkPrepare reads with one query, and bulkPagesMax the
// number of these queries.
const (
	bulkListPage = 500
	bulkPagesMax = 200
	// bulkMatchTime is how long one call evaluates conditions and errors.
	bulkMatchTime = 2 * time.Second
)

// bulkActions lists the actions for many rows. Before ActionConfirm and ActionForce an
// operator has to look at each row.
func bulkActions() []trigger.Action {
	return []trigger.Action{trigger.ActionReplay, trigger.ActionRerun, trigger.ActionDiscard, trigger.ActionRelease}
}

// BulkParams describes a bulk decision.
type BulkParams struct {
	TenantID string
	Action   trigger.Action
	// Filter selects the rows. Its State is required, and must allow the action.
	Filter trigger.EffectFilter
	// Only selects among them.
	Only trigger.Selection
	// Except has the ids of rows to leave alone, although they are selected.
	Except []string
	// Matching leaves out the rows that would not be launched if their event came now, because
	// their card or their subscription has changed.
	Matching bool
	// PerMinute is how many launches may begin in a minute; there is no limit if it is 0.
	PerMinute int
	By        string
	Note      string
	// ID is the id of the bulk decision; a new one if empty.
	ID string
	// AllTenants is set instead of TenantID. Filter then has the names of a bot and a subscription. See BulkRunFleet.
	AllTenants bool
}

// skips reports whether the decision leaves out failures that were made good, and finished cards.
// Retrying a cause always does: it means the launches that still need attention.
func (p *BulkParams) skips() bool {
	return p.Matching || p.Only.Corrected || (p.Action == trigger.ActionReplay && len(p.Only.Causes) > 0)
}

// bySharedCauses reports whether the decision names causes, and each by the id of a FailureCause.
func (p *BulkParams) bySharedCauses() bool {
	return len(p.Only.Causes) > 0 && !slices.ContainsFunc(p.Only.Causes, func(id string) bool { return !isSharedID(id) })
}

func (p *BulkParams) check() error {
	if err := checkBy(p.By, p.Note); err != nil {
		return err
	}
	if !slices.Contains(bulkActions(), p.Action) {
		return tracker.Fieldf("action", "must be one of %v", bulkActions())
	}
	if p.PerMinute != 0 && p.Action == trigger.ActionDiscard {
		return tracker.Fieldf("per_minute", "is not allowed with discard")
	}
	if p.Matching && p.Action != trigger.ActionReplay && p.Action != trigger.ActionRerun {
		return tracker.Fieldf("matching", "is only allowed with replay and rerun")
	}
	if p.Only.Corrected && p.Action != trigger.ActionRerun {
		return tracker.Fieldf("corrected", "is only allowed with rerun")
	}
	if p.AllTenants && p.TenantID != "" {
		return tracker.Fieldf("tenant", "must be empty in a decision about all tenants")
	}
	if p.AllTenants && p.Action == trigger.ActionRelease { // a release approves what a tenant's people have to read
		return tracker.Fieldf("action", "must be replay, rerun or discard in a decision about all tenants")
	}
	return p.Action.CheckState(p.Filter.State)
}

// BulkPrepare lists the rows that match the filter and allow the action, and stores the
// list for BulkRun. It changes no row. If more than BulkMax rows match, it takes the
// first by id and sets More.
func (dl *DeadLetters) BulkPrepare(ctx context.Context, p BulkParams) (*trigger.Bulk, error) {
	b, list, err := dl.bulkList(ctx, &p)
	if err != nil {
		return nil, err
	}
	// The list first: what BulkGet finds can be run. If this call ends in between, the
	// next one with the same id saves another list.
	if err := dl.Store.BulkRows().Save(ctx, list); err != nil {
		return nil, err
	}
	if err := dl.Store.Bulks().Save(ctx, b); err != nil {
		return nil, err
	}
	return b, nil
}

// BulkDryRun returns what BulkPrepare would store.
func (dl *DeadLetters) BulkDryRun(ctx context.Context, p BulkParams) (*trigger.Bulk, error) {
	b, _, err := dl.bulkList(ctx, &p)
	return b, err
}

// resolveKeys replaces the idempotency keys among the selected ids by their rows' ids. An unknown
// key stays, and selects nothing.
func (dl *DeadLetters) resolveKeys(ctx context.Context, p *BulkParams) error {
	p.Only.IDs = slices.Clone(p.Only.IDs)
	for i, key := range p.Only.IDs {
		id, err := trigger.ResolveEffectID(ctx, dl.Store, cmp.Or(p.TenantID, tenantOf(key)), key)
		if ignoreNotFound(err) != nil {
			return err
		}
		p.Only.IDs[i] = cmp.Or(id, key)
	}
	return nil
}

// bulkCandidates reads the next rows, and returns those that are selected and allow the action. last
// is the id after which to go on, or "" at the end.
func (dl *DeadLetters) bulkCandidates(ctx context.Context, p *BulkParams, after string) (rows []trigger.Effect, last string, err error) {
	q := trigger.EffectQuery{TenantID: p.TenantID, EffectFilter: p.Filter, AfterID: after, Limit: bulkListPage}
	if p.skips() {
		q.Limit = leftOutCards // each takes time
	}
	if len(p.Only.IDs) > 0 && len(p.Only.Causes) == 0 {
		q = trigger.EffectQuery{TenantID: p.TenantID, IDs: p.Only.IDs}
	}
	if rows, err = dl.Outbox.EffectList(ctx, q); err != nil {
		return nil, "", err
	}
	if q.Limit > 0 && len(rows) == q.Limit {
		last = rows[len(rows)-1].ID
	}
	could := trigger.Decision{Action: p.Action}
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		_, err := could.Step(&row)
		selected := p.Filter.Accepts(&row) && selects(&p.Only, &row) && !slices.Contains(p.Except, row.ID)
		return err != nil || !selected
	}), last, nil
}

// BulkGet returns a bulk decision, or tracker.ErrNotFound if there is none or it is older
// than a day.
func (dl *DeadLetters) BulkGet(ctx context.Context, tenantID, id string) (*trigger.Bulk, error) {
	b, err := dl.Store.Bulks().Get(ctx, tenantID, id)
	if err == nil && dl.Clock.Now().After(trigger.KeyOf(b).ExpireAt) {
		err = fmt.Errorf("bulk decision %s has expired: %w", id, tracker.ErrNotFound)
	}
	if err != nil {
		return nil, err
	}
	return b, nil
}

// bulkChange changes and saves a bulk decision, and returns it. change returns false if
// there is nothing to save.
func (dl *DeadLetters) bulkChange(ctx context.Context, tenantID, id string, change func(*trigger.Bulk) bool) (*trigger.Bulk, error) {
	for range retry.Attempts(ctx) {
		b, err := dl.BulkGet(ctx, tenantID, id)
		if err != nil || !change(b) {
			return b, err
		}
		b.Revision++
		if err := dl.Store.Bulks().Save(ctx, b); !errors.Is(err, tracker.ErrConflict) {
			return b, err
		}
	}
	return nil, fmt.Errorf("change bulk decision %s: too many concurrent changes; retry: %w", id, tracker.ErrConflict)
}

// BulkStop stops a bulk decision, on whichever replica it runs. It can't be continued.
// What it did so far is not undone.
func (dl *DeadLetters) BulkStop(ctx context.Context, tenantID, id string) (*trigger.Bulk, error) {
	return dl.bulkChange(ctx, tenantID, id, func(b *trigger.Bulk) bool {
		was := b.Stopped
		b.Stopped = true
		return !was
	})
}

// BulkRun continues a bulk decision, at BulkRate, until it is finished or stopped, the
// time budget is over (no limit if 0), or ctx ends. Each call decides about one page at
// least, so that calls with a small budget make progress. It returns the progress. Call it
// again until the bulk decision is Finished or Stopped. If digest is not the one of the
// bulk decision, it returns a *trigger.RefusedError.
//
// It changes only the rows that BulkPrepare listed. A row that was written since is
// counted as refused. BulkRun may be called again after a crash, and concurrently: the
// decision about each row has a fixed id, which the row remembers, so it is applied
// once.
func (dl *DeadLetters) BulkRun(ctx context.Context, tenantID, id, digest string, budget time.Duration) (*trigger.Bulk, error) {
	r, err := dl.newBulkRun(ctx, tenantID, id, digest, budget)
	if err != nil {
		return nil, err
	}
	defer r.tick.Stop()
	err = r.until(ctx, len(r.items), nil)
	return r.bulk, err
}

// bulkRun is the state of one call that continues a bulk decision.
type bulkRun struct {
	dl    *DeadLetters
	bulk  *trigger.Bulk
	items []trigger.BulkItem
	tick  *time.Ticker
	// over is set once a page has ended after the budget.
	began  time.Time
	budget time.Duration
	over   bool
}

func (dl *DeadLetters) newBulkRun(ctx context.Context, tenantID, id, digest string, budget time.Duration) (*bulkRun, error) {
	b, err := dl.BulkGet(ctx, tenantID, id)
	if err != nil {
		return nil, err
	}
	if digest != b.Digest {
		return nil, &trigger.RefusedError{Op: string(b.Action), ID: id, Why: "the digest does not match these launches; prepare the decision again"}
	}
	list, err := dl.Store.BulkRows().Get(ctx, tenantID, b.RowsID)
	if err != nil {
		return nil, err
	}
	tick := time.NewTicker(time.Second / time.Duration(cmp.Or(dl.BulkRate, bulkRateDefault)))
	return &bulkRun{dl: dl, bulk: b, items: list.Items, tick: tick, began: time.Now(), budget: budget}, nil
}

func (r *bulkRun) continues(ctx context.Context) bool {
	ended := r.bulk.Finished() || r.bulk.Stopped
	return !ended && !r.over && ctx.Err() == nil
}

// until decides about the items before the index end. part is their tenant's, in a decision about all tenants.
func (r *bulkRun) until(ctx context.Context, end int, part *trigger.Bulk) (err error) {
	for r.bulk.Next < end && r.continues(ctx) {
		page, perr := r.dl.bulkPage(ctx, r.bulk, r.items[:end], r.tick.C)
		if part != nil {
			r.loadPart(part, end)
			page.addTo(part)
		}
		if page.done > 0 {
			// Count what was decided also if the caller is gone, or the bulk decision was
			// stopped meanwhile. If a concurrent call was faster, take its progress.
			from := r.bulk.Next
			var isFirst bool
			r.bulk, err = r.dl.bulkChange(context.WithoutCancel(ctx), r.bulk.TenantID, r.bulk.ID, func(b *trigger.Bulk) bool {
				if isFirst = b.Next == from; !isFirst {
					return false
				}
				page.addTo(b)
				if part != nil {
					b.PartHeld = part.Held
					b.PartRefused = part.Refused
				}
				return true
			})
			if err != nil {
				return errors.Join(perr, err)
			}
			if isFirst && r.bulk.Filter.ByMember && r.bulk.Action == trigger.ActionRerun {
				r.dl.meterReruns(ctx, r.bulk.TenantID, page.applied)
			}
		}
		if perr != nil && ctx.Err() == nil {
			return perr
		}
		r.over = r.budget > 0 && time.Since(r.began) > r.budget
	}
	return nil
}

// paged counts the results of a page.
type paged struct{ done, applied, held, refused int }

func (p paged) addTo(b *trigger.Bulk) {
	b.Next += p.done
	b.Applied += p.applied
	b.Held += p.held
	b.Refused += p.refused
}

// bulkPace makes the item at an index due now, if its time has passed or if it is the first to be changed. Otherwise a
// late confirmation or an interruption would make many launches due at once. Concurrent calls share the stored pace.
func (dl *DeadLetters) bulkPace(ctx context.Context, b *trigger.Bulk, i int, first bool) error {
	now := dl.Clock.Now()
	if b.PerMinute == 0 || (!first && !b.DueAt(i).Before(now)) {
		return nil
	}
	stored, err := dl.bulkChange(ctx, b.TenantID, b.ID, func(stored *trigger.Bulk) bool {
		late := now.Sub(stored.DueAt(i))
		if stored.Next > i || (late <= 0 && !first) { // a concurrent call was faster
			return false
		}
		stored.PacedFrom = stored.DueAt(0).Add(late)
		return true
	})
	if err == nil {
		b.PacedFrom = stored.PacedFrom
	}
	return err
}

// bulkPage decides about the next items, one per tick. The counts are valid also if it
// returns an error.
func (dl *DeadLetters) bulkPage(ctx context.Context, b *trigger.Bulk, items []trigger.BulkItem, tick <-chan time.Time) (p paged, err error) {
	marks := rows.LaneMarks{}
	defer func() { dl.releaser().Mark(ctx, marks.List()) }()
	for i := b.Next; i < min(b.Next+bulkPage, len(items)); i++ {
		select {
		case <-tick:
		case <-ctx.Done():
			return p, ctx.Err()
		}
		if err := dl.bulkPace(ctx, b, i, b.Applied+p.applied == 0); err != nil {
			return p, fmt.Errorf("bulk decision %s: store its pace: %w", b.ID, err)
		}
		item := items[i]
		row, err := dl.decide(ctx, trigger.Decision{
			TenantID: cmp.Or(b.TenantID, tenantOf(item.ID)), EffectID: item.ID, ID: b.ID + "/" + strconv.Itoa(i), Action: b.Action, By: b.By, Note: b.Note, SeenAt: item.UpdatedAt, NotBefore: b.DueAt(i),
			ByMember: b.Filter.ByMember,
		})
		switch {
		case err == nil:
			marks.Add(row)
			p.applied++
			if row.State == trigger.StateHeld {
				p.held++
			}
		case errors.Is(err, tracker.ErrConflict), errors.Is(err, tracker.ErrNotFound), member.IsDenied(err):
			p.refused++
		default:
			return p, fmt.Errorf("bulk decision %s, row %s: %w", b.ID, item.ID, err)
		}
		p.done++
	}
	return p, nil
}
